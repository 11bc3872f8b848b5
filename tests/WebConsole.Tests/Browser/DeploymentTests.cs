using System.Security.Cryptography.X509Certificates;
using static Coordination.WebConsole.Tests.Support.ConsoleUnderTest;

namespace Coordination.WebConsole.Tests.Browser;

/// <summary>The forms of the console in other setups than a standalone silo with passwords.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class DeploymentTests(SharedServers servers)
{
    [Fact]
    public async Task Forms_work_with_three_silos_on_PostgreSQL_behind_a_proxy_with_TLS()
    {
        using var folder = new TemporaryDirectory();
        await File.WriteAllTextAsync(folder.Combine("users"), $"editor:{PasswordOf("editor")}");
        int[] ports = [FreePort.Take(), FreePort.Take(), FreePort.Take()];
        await using var cluster = await PostgresCluster.StartAsync(ClusterOptions.LongTimeouts with
        {
            Silos = 3,
            ForwardsWrites = true,
            NeedsNewProcesses = true,
            Arguments = silo =>
                ["--http-port", $"{ports[silo]}", "--console", "true", "--console-users-file", folder.Combine("users")],
        });
        // Each request goes to the next silo, also that for the result of a form.
        await using var nginx = await Nginx.StartWithTlsAsync(ports);
        await using var tab = await servers.OpenAsync(new UriBuilder(nginx.Url) { Scheme = "https" }.Uri);
        await tab.LogInAsync("editor");

        await RestoreAndRenameAsync(tab, "", "queue");

        Assert.True(Assert.Single(await tab.Page.Context.CookiesAsync()).Secure);
        await tab.GoAsync("/cluster");
        await Expect(tab["#cluster td[data-label=Role] .good"]).ToHaveCountAsync(3);
    }

    [Fact]
    public async Task Forms_work_with_a_certificate_below_a_path_prefix()
    {
        using var folder = new TemporaryDirectory();
        using var authority = new TestAuthority("authority");
        await File.WriteAllTextAsync(folder.Combine("trust.pem"), authority.Pem);
        await File.WriteAllBytesAsync(folder.Combine("server.p12"), authority.Sign("CN=localhost").Export(X509ContentType.Pkcs12));
        await using var console = await StartAsync(
            ServerKind.Silo, "--http-tls", "true", "--tls-key-store", folder.Combine("server.p12"), "--tls-trust",
            folder.Combine("trust.pem"), "--console", "true", "--console-path-prefix", "/tools");
        await using var tab =
            await servers.OpenAsync(new UriBuilder(console.Url) { Scheme = "https" }.Uri, authority.Sign("CN=deploy"));

        await RestoreAndRenameAsync(tab, "/tools", "queue");

        Assert.Equal(OnlyFor(new Identity("x509", "CN=deploy")).Acl, (await console.Client.GetAclAsync("/queue-new")).Entries);
    }

    private static async Task RestoreAndRenameAsync(Tab tab, string prefix, string name)
    {
        await tab.GoAsync($"{prefix}/create");
        await CreateAsync(name, isSequential: false);
        await tab.FollowAsync("Create child");
        await CreateAsync("item-", isSequential: true);
        await tab.FollowAsync("Delete");
        await tab.PressAsync("Delete");
        await tab.FollowAsync("Rename");
        await tab.Field("New path").FillAsync($"/{name}-new");
        await tab.PressAsync("Review");
        await tab.PressAsync("Rename");
        await tab.FollowAsync("Create child");
        await CreateAsync("item-", isSequential: true);
        await Expect(tab["h1"]).ToHaveTextAsync($"/{name}-new/item-0000000001");

        await tab.GoAsync($"{prefix}/history/{name}/item-0000000000");
        await tab.FollowAsync("Restore previous value");
        await tab.PressAsync("Restore");
        await Expect(tab["#result"]).ToHaveTextAsync("Restored.");
        Assert.Contains($"{prefix}/tree/{name}/item-0000000000?", tab.Page.Url);

        async Task CreateAsync(string child, bool isSequential)
        {
            await tab.Field("Name").FillAsync(child);
            await tab.Field("Append a number").SetCheckedAsync(isSequential);
            await tab.Field("Access").SelectOptionAsync("Only me");
            await tab.PressAsync("Review");
            await tab.PressAsync("Create");
        }
    }
}
