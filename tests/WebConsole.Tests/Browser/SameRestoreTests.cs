using System.Text.RegularExpressions;
using static Coordination.WebConsole.Tests.Support.ConsoleUnderTest;

namespace Coordination.WebConsole.Tests.Browser;

/// <summary>One list of restores runs through both the tool and the console.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class SameRestoreTests(SharedServers servers)
{
    private const string Lost = "may lose their access";

    private static readonly Dictionary<string, Acl[]> s_acls = new()
    {
        ["open"] = [Acl.Open],
        ["private"] = [All("editor")],
        ["shared"] = [All("editor"), Reader("second")],
        ["other"] = [All("editor"), Reader("viewer")],
        ["frozen"] = [All("editor"), Acl.ReadOnly],
        ["claimable"] = [All("editor"), new(Permissions.Admin, Identity.Anyone)],
        // The editor may not see the hash of the other user.
        ["masked"] = [Reader("editor"), All("second")],
    };

    // The steps, the change to restore, the question if consent is needed, and the ACL that /a has in the end.
    private static readonly (string Steps, string Change, string? Question, string Acl)[] s_cases =
    [
        ("create a old private; set a new; acl a open", "setData a", Lost, "private"),
        ("create a old private; set a new; acl a claimable", "setData a", Lost, "private"),
        ("create a old open; set a new; acl a private", "setData a", null, "private"),
        ("create a old private; delete a; create a - open", "delete a", Lost, "private"),
        ("create a old private; delete a; create a - shared", "delete a", Lost, "private"),
        ("create a old open; delete a; create a new open", "delete a", "created the znode again", "open"),
        ("create a old open; delete a; create a - open", "delete a", null, "open"),
        ("create a old open; delete a; create a - shared", "delete a", null, "shared"),
        ("create a - open; create a/b old open; delete a/b; acl a private; delete a", "delete a/b", null, "private"),
        ("create a old open; set a new; acl a frozen; delete a", "setData a", null, "frozen"),
        ("create a old open; set a new; delete a; create a - private; delete a", "setData a", null, "private"),
        ("create a old private; set a new; acl a open; delete a", "setData a", null, "private"),
        ("create a old frozen; set a new; acl a open; delete a", "setData a", null, "frozen"),
        ("create a old shared; set a new; acl a other; delete a", "setData a", "the latest ACL excludes", "shared"),
        ("create a old open; set a new; acl a masked; delete a", "setData a", "the latest ACL is unknown", "open"),
        ("create a old masked; delete a", "delete a", "the earlier ACL is hidden", "private"),
    ];

    public static TheoryData<Interface> Both => SameCopyTests.Both;

    public static IEnumerable<object?[]> Cases =>
        from one in s_cases
        from kind in Enum.GetValues<Interface>()
        select new object?[] { kind, one.Steps, one.Change, one.Question, one.Acl };

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Restore_asks_exactly_if_the_rule_needs_consent(
        Interface kind, string steps, string change, string? question, string acl)
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync(), top = $"{root}/a";
        foreach (string step in steps.Split("; "))
            await ApplyAsync(console.Client, root, step);
        var (operation, path) = (change.Split(' ')[0], $"{root}/{change.Split(' ')[1]}");
        await using var user = await Operator.OpenAsync(servers, console, kind);

        if (question is not null)
        {
            var before = await console.Client.ExistsAsync(path);
            var asked = (await user.RestoreAsync(path, operation, top: top)).Expect(false, question);
            Assert.Contains(path, asked.Text);
            Assert.DoesNotContain(DigestOf("second").Id, asked.Text);
            Assert.Equal(before, await console.Client.ExistsAsync(path));
        }
        (await user.RestoreAsync(path, operation, consents: question is not null, top)).Expect(true);

        Assert.Equal("old", (await console.Client.GetDataAsync(path)).Text);
        Assert.Equal(s_acls[acl], (await console.Client.GetAclAsync(top)).Entries);
    }

    [Theory]
    [InlineData(Interface.Tool, true)]
    [InlineData(Interface.Tool, false)]
    [InlineData(Interface.Console, true)]
    [InlineData(Interface.Console, false)]
    public async Task Restored_element_does_not_block_the_producers(Interface kind, bool restoresParent)
    {
        var console = await servers.GetAsync();
        string queue = await CreateDeletedQueueAsync(console);
        await using var user = await Operator.OpenAsync(servers, console, kind);
        if (restoresParent)
            (await user.RestoreAsync(queue)).Expect(true);
        else
            await console.Client.CreateAsync(queue, "");

        (await user.RestoreAsync($"{queue}/entry-100-0000000001")).Expect(true);

        for (int puts = 0; puts < 3; puts++)
            await PutAsync(console, queue, "new");
        Assert.Equal("old", (await console.Client.GetDataAsync($"{queue}/entry-100-0000000001")).Text);
    }

    [Theory]
    [MemberData(nameof(Both))]
    public async Task Restore_asks_before_it_overwrites_an_element_with_the_same_name(Interface kind)
    {
        var console = await servers.GetAsync();
        string queue = await CreateDeletedQueueAsync(console);
        await console.Client.CreateAsync(queue, "");
        string element = await PutAsync(console, queue, "unprocessed");
        await using var user = await Operator.OpenAsync(servers, console, kind);

        (await user.RestoreAsync(element)).Expect(false, "its new data would be lost");

        Assert.Equal("unprocessed", (await console.Client.GetDataAsync(element)).Text);
    }

    [Fact]
    public async Task Console_says_that_it_restores_no_descendants_and_names_the_command()
    {
        var console = await servers.GetAsync();
        string queue = await CreateDeletedQueueAsync(console);
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/history{queue}?group=true");
        await tab.ShowsAsync("with 3 descendants");

        await tab.FollowAsync("Restore previous value");
        await tab.ShowsAsync("without the descendants");
        string command = await tab[".undo code"].InnerTextAsync();
        await tab.PressAsync("Restore");

        await Expect(tab["#result"]).ToContainTextAsync("Restored without its descendants. 'coordination undo'");
        var run = await ToolRun.RunShellAsync("", $"{command} --yes");
        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Equal(3, await console.Client.CountDescendantsAsync(queue));
    }

    [Fact]
    public async Task Value_of_a_transaction_has_the_ACL_of_the_znode_that_it_created()
    {
        var console = await servers.GetAsync();
        string path = $"{await console.CreateRootAsync()}/a";
        await console.Client.CreateAsync(path, "public");
        await console.Client.BeginTransaction().Delete(path)
            .Create(path, "secret"u8.ToArray(), OnlyFor(DigestOf("editor"))).SetData(path, "new"u8.ToArray()).CommitAsync();
        await console.Client.SetAclAsync(path, [Acl.Open]);
        await using var user = await Operator.OpenAsync(servers, console, Interface.Console);

        (await user.RestoreAsync(path, "setData")).Expect(false, Lost);
    }

    // The superuser restores, because no ACL hides anything from it. Its forms need no browser.
    [Theory]
    [MemberData(nameof(Both))]
    public async Task Random_restores_reach_only_readers_that_both_ACLs_admit(Interface kind)
    {
        const int Znodes = 150;
        int seed = int.TryParse(Environment.GetEnvironmentVariable("COORDINATION_TEST_SEED"), out int given)
            ? given : Random.Shared.Next();
        var random = new Random(seed);
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        var znodes = Enumerable.Range(0, Znodes).Select(i => new RandomZnode($"z{i}", random)).ToList();
        await ApplyAllAsync(static znode => znode.DrawEarlierSteps());
        string mark = $"0x{(await console.Client.SetDataAsync(root, "")).Mzxid:x}";
        await ApplyAllAsync(static znode => znode.DrawLaterSteps());

        if (kind == Interface.Tool)
            await UndoAsync(console, root, mark);
        else
            await RestoreEachAsync(console, znodes.Select(znode => $"{root}/{znode.Name}"), mark);

        await using CoordinationClient visitor = await console.ConnectAsync(), second = await console.ConnectAsync("second"),
            viewer = await console.ConnectAsync("viewer");
        (CoordinationClient Client, Identity Identity)[] readers =
            [(visitor, Identity.Anyone), (second, DigestOf("second")), (viewer, DigestOf("viewer"))];
        int restored = 0;
        foreach (var znode in znodes)
        {
            string path = $"{root}/{znode.Name}", context = $"COORDINATION_TEST_SEED={seed}: {string.Join("; ", znode.Steps)}";
            var stat = await console.Client.ExistsAsync(path);
            Acl[] acl = stat is null ? [] : [.. (await console.Client.GetAclAsync(path)).Entries];
            Assert.True(!znode.Exists || s_acls[znode.Acl].All(acl.Contains), $"an entry is lost with {context}");
            bool isRestored = stat is not null && (await console.Client.GetDataAsync(path)).Text == "old";
            Assert.True(isRestored || znode.MayNeedConsent, $"nothing is restored with {context}");
            Assert.False(isRestored && znode.HasNewData, $"new data is lost with {context}");
            restored += isRestored ? 1 : 0;
            foreach (var (client, identity) in isRestored ? readers : [])
            {
                bool isAdmitted = Admits(znode.EarlierAcl, identity) && Admits(znode.Acl, identity);
                var failure = await Record.ExceptionAsync(async () => await client.GetDataAsync(path));
                Assert.True(isAdmitted || failure is AccessDeniedException, $"{identity} reads the value with {context}");
            }
        }
        Assert.InRange(restored, 1, Znodes - 1);
        await console.Client.DeleteRecursiveAsync(root);

        async Task ApplyAllAsync(Func<RandomZnode, List<string>> draw)
        {
            foreach (string step in znodes.SelectMany(draw))
                await ApplyAsync(console.Client, root, step);
        }

        static bool Admits(string acl, Identity reader) => s_acls[acl].Any(entry =>
            entry.Permissions.HasFlag(Permissions.Read) && (entry.Identity == Identity.Anyone || entry.Identity == reader));
    }

    private static Acl All(string user) => new(Permissions.All, DigestOf(user));

    private static Acl Reader(string user) => new(Permissions.Read, DigestOf(user));

    private static async Task ApplyAsync(CoordinationClient client, string root, string step)
    {
        string[] words = step.Split(' ');
        string path = $"{root}/{words[1]}";
        await (words switch
        {
            ["create", _, var data, var acl] =>
                client.CreateAsync(path, data.Trim('-'), new CreateOptions { Acl = s_acls[acl] }).AsTask(),
            ["set", _, var data] => client.SetDataAsync(path, data).AsTask(),
            ["acl", _, var acl] => client.SetAclAsync(path, s_acls[acl]).AsTask(),
            _ => client.DeleteAsync(path).AsTask(),
        });
    }

    // The names of kazoo's queue.
    private static async Task<string> PutAsync(ConsoleUnderTest console, string queue, string data) =>
        (await console.Client.CreateAsync($"{queue}/entry-100-", data, CreateOptions.PersistentSequential)).Path;

    private static async Task<string> CreateDeletedQueueAsync(ConsoleUnderTest console)
    {
        string queue = (await console.Client.CreateAsync($"{await console.CreateRootAsync()}/queue", "")).Path;
        for (int puts = 0; puts < 3; puts++)
            await PutAsync(console, queue, "old");
        await console.Client.DeleteRecursiveAsync(queue);
        return queue;
    }

    private static async Task UndoAsync(ConsoleUnderTest console, string root, string mark)
    {
        var run = await ToolRun.RunAsync(
            console.Server.HostAndPort, "undo", root, "--to", mark, "--partial", "-y", "--digest", $"super:{PasswordOf("super")}");
        Assert.True(run.ExitCode == 4, run.Error);
    }

    private static async Task RestoreEachAsync(ConsoleUnderTest console, IEnumerable<string> paths, string mark)
    {
        using var api = console.Api("super");
        foreach (string path in paths)
        {
            string history = (await api.GetAsync($"/history{path}?only=true&since={mark}")).Expect(200).Text;
            string change = Uri.UnescapeDataString(Regex.Matches(history, "\\?change=([^\"]+)")[^1].Groups[1].Value);
            string summary = (await api.GetAsync($"/restore{path}?change={Uri.EscapeDataString(change)}")).Expect(200).Text;
            string confirm = Regex.Match(summary, "name=\"confirm\" value=\"(\\w+)\"").Groups[1].Value;
            var reply = await api.SendAsync("POST", $"/restore{path}", ApiClient.Form(("change", change), ("confirm", confirm)));
            reply.Expect(summary.Contains("name=\"accept\"") ? 409 : 303);
        }
    }

    /// <summary>Draws the changes of a znode. It has the value "old" between the earlier and the later steps.</summary>
    private sealed class RandomZnode(string name, Random random)
    {
        private static readonly string[] s_names = [.. s_acls.Keys];

        private bool _isCreatedAgain;
        private bool _isEmpty;

        public string Name => name;

        public List<string> Steps { get; } = [];

        public bool Exists { get; private set; }

        /// <summary>The latest ACL.</summary>
        public string Acl { get; private set; } = "";

        public string EarlierAcl { get; private set; } = "";

        public bool HasNewData => Exists && _isCreatedAgain && !_isEmpty;

        public bool MayNeedConsent => HasNewData || (Acl != EarlierAcl && EarlierAcl != "open");

        public List<string> DrawEarlierSteps()
        {
            for (int left = random.Next(4); left > 0 || !Exists; left--)
                Draw(random.Next(3));
            Steps.Add($"set {name} old");
            EarlierAcl = Acl;
            _isCreatedAgain = false;
            return Steps;
        }

        public List<string> DrawLaterSteps()
        {
            int first = Steps.Count;
            // The console restores the value before this change.
            Draw(random.Next(2));
            for (int left = random.Next(5); left > 0; left--)
                Draw(random.Next(3));
            return Steps[first..];
        }

        private void Draw(int kind)
        {
            if (!Exists)
            {
                Acl = s_names[random.Next(s_names.Length)];
                (Exists, _isCreatedAgain, _isEmpty) = (true, true, kind != 0);
                Steps.Add($"create {name} {(_isEmpty ? "-" : "new")} {Acl}");
            }
            else if (kind == 0)
            {
                _isEmpty = false;
                Steps.Add($"set {name} new");
            }
            else if (kind == 1)
            {
                Exists = false;
                Steps.Add($"delete {name}");
            }
            else
            {
                Acl = s_names[random.Next(s_names.Length)];
                Steps.Add($"acl {name} {Acl}");
            }
        }
    }
}
