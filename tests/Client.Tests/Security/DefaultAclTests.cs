using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Documentation.Examples;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Coordination.Client.Tests.Security.SiloWithUsers;

namespace Coordination.Client.Tests.Security;

/// <summary>The ACLs of the znodes that an application and its operators create.</summary>
public sealed class DefaultAclTests(SiloWithUsers server) : IClassFixture<SiloWithUsers>
{
    private static readonly Acl[] s_readers = [.. Protection.Select(static entry => entry with { Permissions = Permissions.Read })];

    private readonly string _root = ClientTest.NewPath();

    [Fact]
    public async Task Default_applies_from_the_root_on_unless_a_create_has_an_ACL()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddCoordinationOrleansClient(server.Silo.GatewayConnectionString, _ => server.Billing($"{_root}/app"));
        using var host = builder.Build();
        await host.StartAsync();
        var session = host.Services.GetRequiredService<OrleansSession>();
        var client = session.Client;
        await client.EnsurePathAsync("/a/b", CreateOptions.Container);
        await client.BeginTransaction().Create("/c").Create("/open", options: new() { Acl = [Acl.Open] }).CommitAsync();
        await session.Znode("/d").CreateAsync(new ZnodeCreation(null));
        await session.CommitAsync(ZnodeOperation.Create("/e", new ZnodeCreation(null)));

        await ExpectAsync(Protection, "/app", "/app/a", "/app/a/b", "/app/c", "/app/d", "/app/e");
        await ExpectAsync([Acl.Open], "/", "/app/open");
        await host.StopAsync();
    }

    [Fact]
    public void Empty_or_incomplete_default_is_rejected()
    {
        Assert.Throws<ArgumentException>("DefaultAcl", () => new CoordinationClient(server.Billing("") with { DefaultAcl = [] }));
        Assert.Throws<ArgumentException>(
            "DefaultAcl", () => new CoordinationClient(server.Billing("") with { DefaultAcl = [default] }));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Records_are_for_the_readers_of_the_job(bool hasOption)
    {
        await using var client = Billing(hasOption);
        await using var admin = new CoordinationClient(server.Superuser(_root));
        await client.EnsurePathAsync("/job");
        await client.SetAclAsync("/job", [Protection[0]]);
        Acl[] expected = [s_readers[0]];
        await RunJobAsync(client);
        await ExpectAsync(expected, await ChildrenAsync(client, "/job"));
        await new DistributedJobController(admin, "/job").PauseAsync();
        await ExpectAsync(expected, "/job/control", "/job/tick-record");
        await new DistributedJobController(client, "/job").ResumeAsync();
    }

    [Theory]
    [InlineData("Billing", Permissions.All)]
    [InlineData("billing", Permissions.Read)]
    [InlineData("billing", Permissions.Create)]
    public async Task Default_that_excludes_its_client_creates_no_root(string user, Permissions permissions)
    {
        await using var mistyped = new CoordinationClient(
            server.Billing(_root) with { DefaultAcl = [new(permissions, new("sasl", user))] });
        var failure = await Assert.ThrowsAsync<AccessDeniedException>(() => mistyped.EnsurePathAsync("/jobs").AsTask());
        Assert.Contains($"sasl:{user} that does not. Correct DefaultAcl", failure.Message);

        await using var corrected = Billing(hasOption: true);
        await corrected.EnsurePathAsync("/jobs");
        Assert.Equal(["jobs"], (await corrected.GetChildrenAsync("/")).Names);
    }

    [Fact]
    public async Task Operator_who_sees_a_masked_ACL_changes_nothing()
    {
        await using var client = new CoordinationClient(server.Stranger(_root) with
        {
            Credentials = [Credential.Digest("shop", "secret")],
            DefaultAcl = [new(Permissions.All, new("auth", "")), new(Permissions.All & ~Permissions.Admin, Protection[0].Identity)],
        });
        await RunJobAsync(client);
        await using var limited = Billing(hasOption: false);
        var job = new DistributedJobController(limited, "/job");
        Assert.Contains("ADMIN", (await Assert.ThrowsAsync<AccessDeniedException>(() => job.PauseAsync())).Message);
        Assert.False((await new DistributedJobController(client, "/job").GetStatusAsync()).IsPaused);
    }

    [Fact]
    public async Task Dead_letter_that_an_operator_puts_back_stays_protected_and_usable()
    {
        await using var client = Billing(hasOption: true);
        var queue = new DistributedQueue(client, "/queue", "/claims", new() { MaxAttempts = 1 });
        await queue.PutAsync("19.90"u8.ToArray());
        await (await queue.TakeAsync()).FailAsync("down");
        await client.DeleteTreeAsync("/queue");
        await using var admin = new CoordinationClient(
            server.Superuser(_root) with { DefaultAcl = [new(Permissions.All, new("auth", ""))] });
        Assert.Single(await new DeadLetters(admin, "/queue").PutBackAllAsync());
        await ExpectAsync(Protection, ["/queue", .. await ChildrenAsync(client, "/queue")]);
        await (await Wait.ForAsync(queue.TakeAsync())).CompleteAsync();
    }

    [Fact]
    public async Task Example_protects_existing_znodes()
    {
        await using (var earlier = Billing(hasOption: false))
            await RunJobAsync(earlier);
        await using var admin = new CoordinationClient(server.Superuser(_root));
        await ProtectionExamples.ProtectAsync(admin);
        await using var client = Billing(hasOption: true);
        await RunJobAsync(client);
        await ExpectAsync(Protection, "/", "/job");
        await ExpectAsync(s_readers, await ChildrenAsync(client, "/job"));
    }

    private static Task RunJobAsync(ICoordinationClient client, string path = "/job") =>
        new DistributedJob(client, path, CronSchedule.Parse("@daily")).RunNowAsync(static (_, _) => Task.CompletedTask);

    private static async Task<string[]> ChildrenAsync(ICoordinationClient client, string path) =>
        [.. (await client.GetChildrenAsync(path)).Names.Select(name => $"{path}/{name}")];

    private CoordinationClient Billing(bool hasOption) =>
        new(server.Billing(_root) with { DefaultAcl = hasOption ? Protection : null });

    private async Task ExpectAsync(IReadOnlyList<Acl> expected, params string[] paths)
    {
        Assert.NotEmpty(paths);
        await using var admin = new CoordinationClient(server.Superuser(_root));
        foreach (string path in paths)
            Assert.Equal(expected, (await admin.GetAclAsync(path)).Entries);
    }
}
