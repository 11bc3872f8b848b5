using Coordination.Server.History;

namespace Coordination.Server.Tests.Replicas.History;

/// <summary>The history has no open znode that a reader could not find, because it may not list an ancestor.</summary>
public sealed class HiddenAncestorTests : PastAccessTest
{
    [Fact]
    public async Task Closed_ancestor_hides_open_descendants_also_after_its_deletion()
    {
        await WriteAsync(Alice, Create("/p", "", Closed), Create("/p/a", "1", Open), Create("/p/a/b", "2", Open));
        Assert.Empty(await ListHistoryAsync("/", Bob));
        Assert.Empty(await ListHistoryAsync("/p", Bob));
        Assert.Equal(["Created /p/a: - -> 1", "Created /p/a/b: - -> 2"], await ListHistoryAsync("/p/a", Bob));

        await WriteAsync(Alice, Writes.Delete("/p/a/b"), Writes.Delete("/p/a"), Writes.Delete("/p"));
        Assert.Empty(await ListHistoryAsync("/", Bob));
        Assert.Equal(6, (await ListHistoryAsync("/", Alice)).Count());

        await WriteAsync(Bob, Create("/p", "3", Open), Create("/p/c", "4", Open), Writes.Delete("/p/c"), Writes.Delete("/p"));
        string[] own = ["Created /p: - -> 3", "Created /p/c: - -> 4", "Deleted /p/c: 4 -> -", "Deleted /p: 3 -> -"];
        Assert.Equal(own, await ListHistoryAsync("/", Bob));
        var paged = await ListHistoryAsync("/", Bob, new HistoryLimits { PageCost = 1 });
        Assert.Equal(
            ["Created /p/c", "Deleted /p/c"],
            paged.Select(static line => line.Split(':')[0]).Where(static name => name.Contains("/p/")));
    }

    [Fact]
    public async Task Deleted_ancestor_that_is_older_than_the_log_hides_its_descendants()
    {
        await WriteAsync(Alice, Create("/p", "", Closed));
        await TrimAndStartAsync();
        await WriteAsync(Alice, Create("/p/a", "1", Open), Writes.Delete("/p/a"), Writes.Delete("/p"));
        Assert.DoesNotContain(await ListHistoryAsync("/", Bob), static line => line.Contains("/p/a"));
        Assert.Contains("Created /p/a: - -> 1", await ListHistoryAsync("/", Super));
    }

    [Fact]
    public async Task Hidden_changes_take_no_room_in_a_page()
    {
        await WriteAsync(Alice, Create("/open", "", Open), Create("/p", "", Closed), Create("/p/a", "", Open));
        var page = await ReadAsync(new HistoryQuery("/", Bob) { IsRecursive = true, Limit = 1 });
        Assert.Equal("/open", Assert.Single(page.Changes).Path);
    }

    [Fact]
    public async Task Past_state_names_no_descendant_of_a_closed_ancestor()
    {
        await WriteAsync(Alice, Create("/p", "", Closed), Create("/p/a", "", Open), Create("/q", "", Closed));
        await WriteAsync(Alice, Create("/q/a", "", Open), Create("/open", "", Open));
        StartHere();
        await WriteAsync(Alice, Writes.Delete("/p/a"), Writes.Delete("/p"), Writes.Set("/q/a", "1"), Create("/q/b", "", Open));
        await WriteAsync(Alice, Writes.Delete("/open"));
        using var history = new ChangeHistory(Silo.Log, Silo.Replica, Room, new HistoryLimits());

        var state = await history.ReadStateAsync("/", isRecursive: true, Start, Bob, default);

        Assert.Equal(["/open"], state.Znodes.Select(static znode => znode.Path));
        Assert.Equal(5, (await history.ReadStateAsync("/", isRecursive: true, Start, Alice, default)).Znodes.Count);
    }
}
