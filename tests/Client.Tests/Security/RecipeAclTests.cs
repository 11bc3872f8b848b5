using System.Security.Cryptography;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Providers;
using Coordination.Client.Tests.Recipes.Errors;
using Coordination.Protocol;

namespace Coordination.Client.Tests.Security;

/// <summary>The ACLs that recipes choose without a default ACL.</summary>
public sealed class RecipeAclTests(Servers servers) : ProviderTest(servers)
{
    private const Permissions Usage = Permissions.All & ~Permissions.Admin;

    private static readonly Acl s_own = new(Permissions.All, DigestOf("shop"));
    private static readonly Acl s_monitor = new(Permissions.Read, new("sasl", "monitor"));

    private readonly RecordedLog _log = new();

    [Theory]
    [BothServers]
    public async Task Znodes_and_their_parents_copy_the_ACL_above_them(ServerKind kind)
    {
        var client = await ProtectAsync(kind, s_own);
        await using var held = await new DistributedLock(client, "/locks/a").AcquireAsync();
        await new AtomicValue(client, "/values/a").SetAsync(default);
        await new StoredNote(Open(client).Storage).WriteAsync("text");
        await ExpectAsync(client, [s_own], "/locks", "/locks/a", held.Path, "/values", "/values/a");
        await ExpectAsync(client, [s_own], [.. await LeavesAsync(client, "/orleans")]);
        Assert.Empty(_log.Warnings);

        await client.CreateAsync("/plain");
        await ExpectAsync(client, [Acl.Open], "/plain");
    }

    [Theory]
    [BothServers]
    public async Task Login_gets_all_permissions_beside_the_copy(ServerKind kind)
    {
        var shared = new Acl(Permissions.Read | Permissions.Create, Identity.Anyone);
        var client = await ProtectAsync(kind, shared);
        var counter = new AtomicCounter(client, "/counters/a");
        await counter.AddAsync(1);
        await counter.AddAsync(1);
        await ExpectAsync(client, [shared, s_own], "/counters", "/counters/a");
    }

    [Theory]
    [BothServers]
    public async Task Client_without_a_login_copies_an_ACL_that_it_can_use(ServerKind kind)
    {
        var local = new Acl(Usage, new("ip", "127.0.0.1"));
        await ProtectAsync(kind, local);
        var client = Connect(kind, user: null);
        await new AtomicValue(client, "/a").SetAsync(default);
        await ExpectAsync(client, [local], "/a");
        Assert.Empty(_log.Warnings);
    }

    [Theory]
    [BothServers("unreadable", "may not read the ACL")]
    [BothServers("masked", "password hash")]
    [BothServers("unusable", "has no login")]
    public async Task Recipe_needs_a_default_ACL_if_it_cannot_copy(ServerKind kind, string situation, string reason)
    {
        var owner = await ProtectAsync(kind, s_own);
        await owner.CreateAsync("/queue", new CreateOptions
        {
            Acl = situation switch
            {
                "unreadable" => [new(Permissions.Create, Identity.Anyone)],
                "masked" => [s_own, new(Usage, Identity.Anyone)],
                _ => [new(Permissions.Create | Permissions.Read, Identity.Anyone)],
            },
        });
        var options = OptionsOf(kind, situation == "unusable" ? null : "other");
        var queue = new DistributedQueue(Own(new CoordinationClient(options)), "/queue", "/claims");
        var failure = await Assert.ThrowsAsync<AccessDeniedException>(() => queue.PutAsync(default).AsTask());
        Assert.Matches($"{reason}.*DefaultAcl", failure.Message);

        var wrapper = FaultyClient.Around(Own(new CoordinationClient(options with { DefaultAcl = [s_own] })));
        await new DistributedQueue(wrapper.Client, "/queue", "/claims").PutAsync(default);
        await ExpectAsync(owner, [s_own], "/queue/queue-0000000000");
    }

    [Fact]
    public async Task Client_without_access_gets_an_error_and_no_warning()
    {
        await ProtectAsync(ServerKind.Silo, s_own);
        var queue = new DistributedQueue(Connect(ServerKind.Silo, "other"), "/queue", "/claims");
        await Assert.ThrowsAsync<AccessDeniedException>(() => queue.PutAsync(default).AsTask());
        Assert.Empty(_log.Warnings);
    }

    [Fact]
    public async Task Root_and_its_parents_copy_the_ACL_above_them()
    {
        var owner = await ProtectAsync(ServerKind.Silo, s_own);
        await new DistributedBarrier(Connect(ServerKind.Silo, "shop", "/team/app"), "/barrier").SetAsync();
        await ExpectAsync(owner, [s_own], "/team", "/team/app", "/team/app/barrier");
    }

    [Fact]
    public async Task Parents_of_a_root_never_get_the_default_ACL()
    {
        var owner = await ProtectAsync(ServerKind.Silo, s_own, s_monitor);
        var client = Own(new CoordinationClient(OptionsOf(ServerKind.Silo, "shop", "/team/app") with { DefaultAcl = [s_own] }));
        await client.EnsurePathAsync("/");
        await ExpectAsync(owner, [s_own, s_monitor], "/team");
        await ExpectAsync(owner, [s_own], "/team/app");
    }

    [Fact]
    public async Task Default_ACL_wins_also_inside_a_wrapper()
    {
        await ProtectAsync(ServerKind.Silo, s_own, s_monitor);
        var client = Own(new CoordinationClient(OptionsOf(ServerKind.Silo, "shop") with { DefaultAcl = [s_own] }));
        await new AtomicValue(client, "/a").SetAsync(default);
        await new AtomicValue(FaultyClient.Around(client).Client, "/b").SetAsync(default);
        await ExpectAsync(client, [s_own], "/a", "/b");
    }

    [Fact]
    public async Task Busy_recipe_reads_the_ACL_once_a_second_and_keeps_its_order()
    {
        const int Count = 500;
        var owner = await ProtectAsync(ServerKind.Silo, s_own);
        await owner.CreateAsync("/queue");
        var (time, reads) = (new ManualTimeProvider(), 0);
        var counted = FaultyClient.Around(Connect(ServerKind.Silo, "shop"), time);
        counted.Choose = request =>
        {
            Interlocked.Add(ref reads, request.IsCreate ? 0 : 1);
            return null;
        };
        var queue = new DistributedQueue(counted.Client, "/queue", "/claims");
        await Task.WhenAll(Enumerable.Range(0, Count).Select(number => queue.PutAsync(BitConverter.GetBytes(number)).AsTask()));
        Assert.Equal(1, reads);
        var stored = await Task.WhenAll((await LeavesAsync(owner, "/queue")).Select(path => owner.GetDataAsync(path).AsTask()));
        Assert.Equal(
            Enumerable.Range(0, Count), stored.Select(static znode => BitConverter.ToInt32(QueueElement.Decode(znode.Data).Span)));

        await owner.SetAclAsync("/queue", [s_own]);
        time.Advance(TimeSpan.FromSeconds(1));
        await queue.PutAsync(default);
        await ExpectAsync(owner, [s_own], $"/queue/queue-{Count:D10}");
    }

    [Fact]
    public async Task Own_change_of_the_ACL_applies_at_once()
    {
        var client = await ProtectAsync(ServerKind.Silo, s_own);
        await new DistributedBarrier(client, "/a").SetAsync();
        await client.SetAclAsync("/", [s_own, s_monitor]);
        await new DistributedBarrier(client, "/b").SetAsync();
        await ExpectAsync(client, [s_own, s_monitor], "/b");
    }

    [Fact]
    public async Task Dead_letters_of_a_protected_queue_are_protected_below_an_open_parent()
    {
        var client = await ProtectAsync(ServerKind.Silo, Acl.Open);
        await client.CreateAsync("/queue", new CreateOptions { Acl = [s_own] });
        var queue = new DistributedQueue(client, "/queue", "/claims", new() { MaxAttempts = 1 });
        await queue.PutAsync(default);
        await (await queue.TakeAsync()).FailAsync("down");
        string cause = Assert.Single(await LeavesAsync(client, "/queue-dead"));
        await ExpectAsync(client, [s_own], "/queue-dead", RecipeCreate.ParentOf(cause), cause);

        await client.SetAclAsync(RecipeCreate.ParentOf(cause), [Acl.Open]);
        await queue.DeadLetters.PutBackAllAsync();
        await ExpectAsync(client, [s_own], [.. await LeavesAsync(client, "/queue")]);
    }

    [Fact]
    public async Task Other_operations_of_a_put_stay_plain_and_can_create_the_queue()
    {
        var client = await ProtectAsync(ServerKind.Silo, s_own);
        var queue = new DistributedQueue(client, "/queue", "/claims");
        await queue.PutAllAsync([default], client.BeginTransaction().Create("/queue", options: new() { Acl = [s_own, s_monitor] }));
        await queue.PutAllAsync([default], client.BeginTransaction().Create("/plain"));
        await ExpectAsync(client, [s_own, s_monitor], "/queue/queue-0000000000", "/queue/queue-0000000001");
        await ExpectAsync(client, [Acl.Open], "/plain");
    }

    private static Identity DigestOf(string user) => new(
        "digest",
        $"{user}:{Convert.ToBase64String(SHA1.HashData(Credential.Digest(user, "secret").Data.Span))}");

    private static async Task ExpectAsync(ICoordinationClient client, Acl[] expected, params string[] paths)
    {
        Assert.NotEmpty(paths);
        foreach (string path in paths)
            Assert.Equal(expected, (await client.GetAclAsync(path)).Entries);
    }

    private CoordinationClientOptions OptionsOf(ServerKind kind, string? user, string root = "") => Options(kind, Root + root) with
    {
        Credentials = user is null ? [] : [Credential.Digest(user, "secret")],
        LoggerFactory = _log,
    };

    private CoordinationClient Connect(ServerKind kind, string? user, string root = "") =>
        Own(new CoordinationClient(OptionsOf(kind, user, root)));

    /// <summary>Creates the root with an ACL, and returns the client of the user shop.</summary>
    private async Task<CoordinationClient> ProtectAsync(ServerKind kind, params Acl[] acl)
    {
        var client = Connect(kind, "shop");
        await client.EnsurePathAsync("/", new CreateOptions { Acl = acl });
        return client;
    }
}
