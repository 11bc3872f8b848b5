using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.History;

namespace Coordination.Server.Tests.Replicas.History;

public sealed class PastAccessTests : PastAccessTest
{
    [Fact]
    public async Task Creating_a_path_again_reveals_nothing()
    {
        await WriteAsync(Alice, Create("/a", "1", Closed), Writes.Set("/a", "2"), Writes.Delete("/a"));
        await WriteAsync(Bob, Create("/a", "3", Open));
        await ExpectAsync("/a", Bob, "Created /a: - -> 3");
        await ExpectAsync("/a", Alice, "Created /a: - -> 1", "DataSet /a: 1 -> 2", "Deleted /a: 2 -> -", "Created /a: - -> 3");
    }

    [Fact]
    public async Task Opening_an_acl_does_not_reveal_replaced_data()
    {
        await WriteAsync(Alice, Create("/a", "secret", Closed), Writes.Set("/a", "2"), SetAcl("/a", Open), Writes.Set("/a", "3"));
        await ExpectAsync("/a", Bob, "AclSet /a: 2 -> 2", "DataSet /a: 2 -> 3");
        var hidden = (await ReadAsync(new HistoryQuery("/a", Alice))).Changes[2];
        using var history = new ChangeHistory(Silo.Log, Silo.Replica, Room, new HistoryLimits());
        Assert.Equal("DataSet /a: secret -> 2", TextOf((await history.ReadChangeAsync("/a", hidden.Cursor, Alice, default))!));
        Assert.Null(await history.ReadChangeAsync("/a", hidden.Cursor, Bob, default));
    }

    [Fact]
    public async Task Acl_that_was_closed_for_a_while_hides_only_that_time()
    {
        await WriteAsync(Alice, Create("/a", "1", Open), SetAcl("/a", Closed), Writes.Set("/a", "secret"), Writes.Set("/a", "2"));
        await WriteAsync(Alice, SetAcl("/a", Open), Writes.Delete("/a"));
        await ExpectAsync("/a", Bob, "Created /a: - -> 1", "AclSet /a: 2 -> 2", "Deleted /a: 2 -> -");
    }

    [Fact]
    public async Task Closing_an_acl_hides_the_past_also_after_a_deletion()
    {
        await WriteAsync(Alice, Create("/a", "1", Open), SetAcl("/a", Closed));
        await ExpectAsync("/a", Bob, Gap);
        await WriteAsync(Alice, Writes.Delete("/a"));
        await ExpectAsync("/a", Bob, Gap);
        await WriteAsync(Bob, Create("/a", "2", Open), SetAcl("/a", Open));
        await ExpectAsync("/a", Bob, Gap, "Created /a: - -> 2", "AclSet /a: 2 -> 2");
    }

    [Fact]
    public async Task Closing_a_parent_hides_its_deleted_children_for_good()
    {
        await WriteAsync(Alice, Create("/p", "", Open));
        StartHere();
        await WriteAsync(Alice, Create("/p/a", "1", Open), Writes.Delete("/p/a"), SetAcl("/p", Closed));
        await ExpectAsync("/p/a", Bob, Gap, Gap);
        await WriteAsync(Bob, Writes.Delete("/p"), Create("/p", "", Open));
        await ExpectAsync("/p/a", Bob, Gap, Gap);
    }

    [Fact]
    public async Task Parent_that_was_always_closed_hides_nothing()
    {
        await WriteAsync(Alice, Create("/p", "", Open), SetAcl("/p", Closed), Create("/other", "", Open));
        await WriteAsync(Bob, Create("/p/a", "1", Open), Writes.Delete("/p/a"), SetAcl("/other", Closed));
        await ExpectAsync("/p/a", Bob, "Created /p/a: - -> 1", "Deleted /p/a: 1 -> -");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Acl_from_before_the_log_applies_until_it_is_set(bool restarts)
    {
        await WriteAsync(Alice, Create("/p", "", Open), Create("/p/never", "1", Open), Create("/p/secret", "1", Closed));
        await WriteAsync(Alice, Create("/p/before", "1", Closed), SetAcl("/p/before", Open), Create("/p/after", "1", Closed));
        await WriteAsync(Alice, Create("/p/closed", "1", Open), SetAcl("/p/closed", Closed));
        await CheckpointAsync();
        await TrimAndStartAsync();
        await WriteAsync(Alice, Writes.Set("/p/never", "2"), Writes.Set("/p/secret", "2"), Writes.Set("/p/before", "2"));
        await WriteAsync(Alice, Writes.Set("/p/closed", "2"), Writes.Set("/p/after", "secret"), Writes.Set("/p/after", "3"));
        await WriteAsync(Alice, SetAcl("/p/after", Open));
        if (restarts)
            await RestartAsync();
        await ExpectAsync(
            "/p", Bob, "DataSet /p/never: ? -> 2", "DataSet /p/before: ? -> 2", "DataSet /p/after: ? -> ?",
            "DataSet /p/after: ? -> ?", "AclSet /p/after: 3 -> 3");
        await ExpectAsync("/p/secret", Alice, "DataSet /p/secret: ? -> 2");
        await ExpectAsync(
            "/p/after", Super, "DataSet /p/after: ? -> secret", "DataSet /p/after: secret -> 3", "AclSet /p/after: 3 -> 3");
    }

    [Fact]
    public async Task Multi_that_replaces_an_old_znode_reveals_no_data()
    {
        await WriteAsync(Alice, Create("/a", "1", Closed));
        await TrimAndStartAsync();
        await WriteAsync(Alice, Writes.Multi(Writes.Set("/a", "secret"), Writes.Delete("/a"), Create("/a", "2", Open)));
        await ExpectAsync("/a", Bob, "DataSet /a: ? -> ?", "Deleted /a: ? -> -", "Created /a: - -> 2");
    }

    [Fact]
    public async Task Deleting_an_old_tree_does_not_reveal_its_names()
    {
        await WriteAsync(Alice, Create("/p", "", Closed), Create("/p/token", "1", Closed));
        await TrimAndStartAsync();
        await WriteAsync(Alice, new DeleteTreeOperation(Writes.Utf8("/p"), -1));
        await ExpectAsync("/", Bob, "Deleted /p: ? -> -", Gap);
        await WriteAsync(Bob, Create("/p", "1", Open));
        await ExpectAsync("/", Bob, "Deleted /p: ? -> -", Gap, "Created /p: - -> 1");
        await ExpectAsync("/p/token", Bob, "Deleted /p/token: ? -> -");
    }

    [Fact]
    public async Task Closed_session_does_not_reveal_its_ephemerals()
    {
        var ticket = await Silo.OpenSessionAsync(7);
        foreach (var (path, acl) in new[] { ("/secret", Closed), ("/open", Open) })
        {
            var create = new CreateOperation(Writes.Utf8(path), [(byte)'1'], acl, (int)CreateMode.Ephemeral, returnsStat: false);
            await Silo.Writer.WriteAsync(new Caller(7, ticket.AttachZxid, Alice), create);
        }
        StartHere();
        await Silo.Writer.WriteAsync(Caller.Service, new CloseSessionOperation(7, null));
        await WriteAsync(Bob, Create("/secret", "2", Open));
        await ExpectAsync("/", Bob, "Deleted /open: 1 -> -", "Created /secret: - -> 2");
    }

    [Fact]
    public async Task Acl_is_found_far_back_in_the_log()
    {
        await WriteAsync(Alice, Create("/p", "", Open), Create("/p/a", "1", Closed), SetAcl("/p/a", Open));
        await WriteAsync(Alice, Create("/p/b", "1", Open), Writes.Delete("/p/b"), Create("/p/b", "1", Closed));
        // More rows than a replay reads before its start.
        await WriteAsync(Super, [.. Enumerable.Repeat(Writes.Take("counter", 1), 1030)]);
        StartHere();
        await WriteAsync(Alice, Writes.Set("/p/a", "2"), Writes.Set("/p/b", "secret"));
        await WriteAsync(Alice, new DeleteTreeOperation(Writes.Utf8("/p"), -1));
        string[] expected = ["DataSet /p/a: ? -> 2", "Deleted /p/a: 2 -> -", "Deleted /p: ? -> -"];
        Assert.Equal(expected, await ReplayAsync("/p", Bob).ToArrayAsync());
        Assert.Equal(expected, await ListHistoryAsync("/p", Bob, new HistoryLimits { PageCost = 20_000 }));
    }

    [Fact]
    public async Task Acl_that_is_opened_during_a_replay_reveals_nothing()
    {
        await WriteAsync(Alice, Create("/p", "", Open), Create("/p/a", "1", Closed), SetAcl("/p/a", Closed));
        await WriteAsync(Alice, Create("/p/b", "1", Open), SetAcl("/p/b", Open));
        await TrimAndStartAsync();
        await WriteAsync(Alice, Writes.Set("/p/b", "2"), Writes.Set("/p/a", "secret"), SetAcl("/", Open));
        var received = new List<string>();
        await foreach (string line in ReplayAsync("/p", Bob))
        {
            received.Add(line);
            if (received.Count == 1)
                await WriteAsync(Alice, Writes.Set("/p/a", "2"), SetAcl("/p/a", Open));
        }
        Assert.Equal(["DataSet /p/b: ? -> 2", "DataSet /p/a: ? -> ?"], received);
    }

    [Fact]
    public async Task Many_gaps_are_reported_twice()
    {
        await WriteAsync(Alice, Create("/a", "1", Open), Create("/b", "1", Open), Writes.Set("/a", "2"), Writes.Set("/a", "3"));
        await WriteAsync(Alice, Writes.Set("/b", "2"), SetAcl("/a", Closed));
        await ExpectAsync("/", Bob, Gap, "Created /b: - -> 1", "DataSet /b: 1 -> 2", Gap);
    }

    [Fact]
    public async Task Data_is_withheld_if_later_acls_are_beyond_the_limit()
    {
        await WriteAsync(Alice, Create("/a", "1", Open), Writes.Set("/a", "2"), SetAcl("/a", Closed), Writes.Delete("/a"));
        Assert.Equal(
            ["Created /a: - -> ?", "DataSet /a: ? -> ?"], await ListHistoryAsync("/a", Bob, new HistoryLimits { ChangeCost = 1 }));
    }

    [Fact]
    public async Task Hidden_changes_take_no_room_in_a_page()
    {
        await WriteAsync(Alice, Create("/a", "1", Open), Create("/b", "1", Closed), Writes.Delete("/b"));
        var page = await ReadAsync(new HistoryQuery("/", Bob) { IsRecursive = true, Limit = 2 });
        Assert.Equal(["Created /a: NoZnode -> 1"], page.Changes.Select(TextOf));
    }
}
