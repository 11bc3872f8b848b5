using System.Net;
using System.Net.Sockets;

namespace Coordination.WebConsole.Tests.Http;

/// <summary>What a visitor reaches through nginx on the silo's machine, as docs/operate/console.md describes it.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class ProxyTests(SharedServers servers)
{
    private const string PublicHost = "Host: console.example";

    [Fact]
    public async Task Enabled_console_needs_a_login_through_a_proxy_without_headers()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo, "--console", "true");
        string root = await console.CreateRootAsync("secret");
        await using var nginx = await Nginx.StartAsync(console.Url);
        using var anonymous = new ApiClient(nginx.Url);
        using var editor = new ApiClient(nginx.Url, "editor") { SendsPathsAsIs = true };
        foreach (string url in (string[])["znodes", "history", "events", "/tree", "/download"])
            (await anonymous.GetAsync(url + root, PublicHost)).Expect(401);
        Assert.Equal("secret", (await editor.GetAsync($"znodes{root}", PublicHost)).Expect(200)["data"]);

        // The proxy passes the path on as it was sent.
        Assert.Equal($"{root}/a", (await editor.PutAsync($"znodes{root}%2Fa", "x", PublicHost)).Expect(201)["path"]);
        (await editor.SendAsync("DELETE", $"znodes{root}/a/b/..", null, PublicHost)).Expect(400);
    }

    [Fact]
    public async Task Proxy_of_the_compose_files_repeats_reads_but_no_writes()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo, "--console", "true");
        string root = await console.CreateRootAsync();
        using var failing = new TcpListener(IPAddress.Loopback, 0);
        failing.Start();
        var closing = CloseAfterEachRequestAsync(failing);
        // As a backup, the console receives a request only after the other server has failed it.
        await using var nginx = await Nginx.StartComposeProxyAsync(
            $"server {failing.LocalEndpoint} max_fails=0; server {console.Url.Authority} backup;");
        using var api = new ApiClient(nginx.Url, "editor");

        (await api.GetAsync($"znodes{root}")).Expect(200);
        (await api.PutAsync($"znodes{root}/a", "x")).Expect(502);
        (await api.SendAsync("DELETE", $"znodes{root}", null)).Expect(502);

        (await api.GetAsync($"znodes{root}")).Expect(200);
        (await api.GetAsync($"znodes{root}/a")).Expect(404);
        failing.Stop();
        await closing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Fact]
    public async Task Proxy_of_the_compose_files_passes_long_paths_unchanged()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo, "--console", "true");
        string root = await console.CreateRootAsync();
        await using var nginx = await Nginx.StartComposeProxyAsync($"server {console.Url.Authority};");
        using var api = new ApiClient(nginx.Url, "editor") { SendsPathsAsIs = true };
        string name = new('n', 7000);

        Assert.Equal($"{root}/{name}", (await api.PutAsync($"znodes{root}%2F{name}", "x")).Expect(201)["path"]);
        Assert.Equal("x", (await api.GetAsync($"znodes{root}/{name}")).Expect(200)["data"]);
        (await api.SendAsync("DELETE", $"znodes{root}//{name}", null)).Expect(400);
        (await api.PutAsync("/commands/srst", "x")).Expect(403);
    }

    [Theory]
    [InlineData("", 200, 401)]
    [InlineData("proxy_set_header X-Forwarded-For $remote_addr;", 403, 403)]
    public async Task Console_without_its_option_rejects_a_proxy_that_adds_a_header(string directives, int read, int change)
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await using var nginx = await Nginx.StartAsync(console.Url, directives);
        using var api = new ApiClient(nginx.Url);
        (await api.GetAsync($"znodes{root}", PublicHost)).Expect(read);
        (await api.PutAsync($"znodes{root}", "x", PublicHost)).Expect(change);
        foreach (string url in (string[])["/healthz", "/metrics", "/commands/dump"])
            (await api.GetAsync(url, PublicHost)).Expect(200);
    }

    private static async Task CloseAfterEachRequestAsync(TcpListener listener)
    {
        while (true)
        {
            using var connection = await listener.AcceptSocketAsync();
            await connection.ReceiveAsync(new byte[1].AsMemory());
        }
    }
}
