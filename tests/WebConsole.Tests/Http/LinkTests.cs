using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace Coordination.WebConsole.Tests.Http;

/// <summary>The links that log in.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class LinkTests(SharedServers servers)
{
    [Fact]
    public async Task Default_console_needs_a_login_that_a_link_gives_once()
    {
        var (silo, url) = await StartSiloAsync();
        await using var running = silo;
        await using var proxy = new TcpProxy(IPEndPoint.Parse(url.Authority));
        string command = $"coordination console-link --servers {silo.HostAndPort}";
        foreach (var way in (Uri[])[url, new($"http://{proxy.EndPoint}")])
        {
            foreach (string page in (string[])["/", "/history", "znodes", "history", "sessions", "/login/link?token="])
                Assert.Contains(command, (await new ApiClient(way).GetAsync(page)).Expect(401).Text);
        }
        await silo.ExpectOutputAsync(SiloProcess.StartedText);
        Assert.Contains($"  login    {command} ", silo.Output);
        Assert.DoesNotContain("token", silo.Output);
        Assert.DoesNotContain(silo.LocalLogin.Split(':')[1], silo.Output);

        var link = await MakeLinkAsync(silo);
        using var api = new ApiClient(url);
        (await api.SendAsync("HEAD", link.PathAndQuery)).Expect(401);
        string cookie = await OpenAsync(link);
        (await api.PutAsync("znodes/a", "x", cookie)).Expect(201);
        (await api.GetAsync("/restrictions", cookie)).Expect(200);
        (await api.SendAsync("POST", "console-link", null, cookie)).Expect(403);
        Assert.Contains("works once", (await api.GetAsync(link.PathAndQuery)).Expect(401).Text);
        (await api.GetAsync(link.PathAndQuery, cookie)).Expect(303);

        var unused = await MakeLinkAsync(silo);
        await silo.KillAsync();
        await silo.StartAgainAsync();
        using var later = new ApiClient(url);
        (await later.GetAsync("znodes/a", cookie)).Expect(401);
        (await later.GetAsync(unused.PathAndQuery)).Expect(401);
    }

    [Fact]
    public async Task Silo_prints_a_link_to_a_terminal()
    {
        using var folder = new TemporaryDirectory();
        string serve = $"{ToolRun.CommandLine} serve --client-port {FreePort.Take()} --http-port {FreePort.Take()}";
        var run = await ToolRun.RunShellAsync("", $$"""
            cd '{{folder.Path}}'
            SHELL=/bin/bash script --quiet --flush --command "echo \$\$ >pid; exec {{serve}}" terminal >/dev/null </dev/null &
            until grep -qs '  connect  ' terminal; do sleep 0.2; done
            curl -sS --noproxy '*' -L -c cookies -w 'status %{http_code}' "$(grep -o 'http[^ ]*token=[0-9a-f]*' terminal)"
            kill "$(cat pid)"
            wait
            """);
        Assert.Matches("(?s)Log out.*zookeeper.*status 200$", run.Text + run.Error);
    }

    [Fact]
    public async Task Browser_stays_logged_in_at_each_silo_of_a_machine()
    {
        int[] ports = [FreePort.Take(), FreePort.Take()];
        await using var ensemble = await EnsembleCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Silos = 2, Arguments = silo => ["--http-port", $"{ports[silo]}"] });
        Uri[] links = [await MakeLinkAsync(ensemble.Silos[0]), await MakeLinkAsync(ensemble.Silos[1])];
        using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        using var elsewhere = await browser.GetAsync(new UriBuilder(links[0]) { Port = ports[1] }.Uri);
        Assert.Equal(401, (int)elsewhere.StatusCode);
        foreach (var url in links.Concat(links.Select(static link => new Uri(link, "/sessions"))))
            Assert.Contains("Log out", await browser.GetStringAsync(url));
    }

    [Fact]
    public async Task Only_an_administrator_gets_a_link()
    {
        var console = await servers.GetAsync();
        foreach (var (user, status) in ((string?, int)[])[(null, 401), ("viewer", 403), ("editor", 403)])
            (await console.Api(user).SendAsync("POST", "console-link")).Expect(status);
        Assert.Equal(5, (await ToolRun.RunAsync(console.Server.HostAndPort, "console-link")).ExitCode);

        var link = new Uri((await console.Api("super").SendAsync("POST", "console-link")).Expect(200)["url"]!);
        (await console.Api().GetAsync("/restrictions", await OpenAsync(link))).Expect(200);
    }

    [Fact]
    public async Task Link_keeps_the_limits_of_its_maker_and_ends_with_its_password()
    {
        using var folder = new TemporaryDirectory();
        string users = folder.Combine("users");
        await File.WriteAllTextAsync(users, "admin:old\nauditor:secret\n");
        var (silo, url) = await StartSiloAsync(
            "--sasl-users-file", users, "--super-user", "admin,auditor", "--session-require-client-sasl-auth", "true",
            "--console", "true", "--console-path-prefix", "/zk", "--console-read-only", "auditor");
        await using var running = silo;
        using var api = new ApiClient(url);
        var link = await MakeLinkAsync(silo, "--sasl", "admin:old");
        Assert.StartsWith("/zk/", link.AbsolutePath);
        string admin = await OpenAsync(link), auditor = await OpenAsync(await MakeLinkAsync(silo, "--sasl", "auditor:secret"));
        var unused = await MakeLinkAsync(silo, "--sasl", "admin:old");
        (await api.PutAsync("znodes/a", "x", admin)).Expect(201);
        (await api.PutAsync("znodes/a", "x", auditor)).Expect(403);
        using var events = await api.OpenAsync("GET", "events/a", null, admin);
        Assert.True(events.IsSuccessStatusCode);

        await File.WriteAllTextAsync(folder.Combine("new"), "admin:new\nauditor:secret\n");
        File.Move(folder.Combine("new"), users, overwrite: true);
        await silo.ExpectOutputAsync("Reloaded the users file");

        (await api.GetAsync("znodes/a", admin)).Expect(401);
        (await api.GetAsync(unused.PathAndQuery)).Expect(401);
        (await api.GetAsync("znodes/a", auditor)).Expect(200);
        await Wait.ForAsync(events.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Local_superuser_gets_a_link_over_TLS_although_logins_are_required()
    {
        using var folder = new TemporaryDirectory();
        using var authority = new TestAuthority("authority");
        await File.WriteAllTextAsync(folder.Combine("trust.pem"), authority.Pem);
        await File.WriteAllBytesAsync(folder.Combine("server.p12"), authority.Sign("CN=localhost").Export(X509ContentType.Pkcs12));
        await File.WriteAllTextAsync(folder.Combine("users"), "shop:secret\n");
        int secure = FreePort.Take();
        var (silo, _) = await StartSiloAsync(
            "--sasl-users-file", folder.Combine("users"), "--session-require-client-sasl-auth", "true", "--http-tls", "true",
            "--secure-client-port", $"{secure}", "--tls-key-store", folder.Combine("server.p12"), "--tls-client-auth", "none");
        await using var running = silo;

        var link = await MakeLinkAsync(silo, "--servers", $"localhost:{secure}", "--tls-ca", folder.Combine("trust.pem"));

        Assert.Equal("https", link.Scheme);
        var run = await ToolRun.RunShellAsync("", $$"""
            cd '{{folder.Path}}'
            curl() { command curl -fsS --noproxy '*' --cacert trust.pem -b cookies -c cookies "$@"; }
            curl -L -o page 'https://localhost:{{link.Port}}{{link.PathAndQuery}}'
            curl -X PUT -d changed https://localhost:{{link.Port}}/api/v1/znodes/a
            """);
        Assert.Contains("\"changed\"", run.Text + run.Error);
    }

    [Fact]
    public async Task Tool_reports_a_server_without_a_console()
    {
        await using var silo = await SiloProcess.StartAsync();
        var zooKeeper = (await servers.GetAsync(ServerKind.ZooKeeper)).Server;
        foreach (var (server, cause) in ((SiloProcess, string)[])[(silo, "serves no console"), (zooKeeper, "is no silo")])
        {
            var run = await ToolRun.RunAsync(server.HostAndPort, "console-link");
            Assert.Equal((4, true), (run.ExitCode, run.Error.Contains(cause)));
        }
    }

    private static async Task<(SiloProcess Silo, Uri Url)> StartSiloAsync(params string[] arguments)
    {
        int port = FreePort.Take();
        var options = new SiloOptions { NeedsNewProcess = true, Arguments = ["--http-port", $"{port}", .. arguments] };
        return (await SiloProcess.StartAsync(options), new Uri($"http://127.0.0.1:{port}"));
    }

    private static async Task<Uri> MakeLinkAsync(SiloProcess silo, params string[] arguments)
    {
        var run = await ToolRun.RunAsync(silo.HostAndPort, ["console-link", .. arguments]);
        Assert.True(run.ExitCode == 0, run.Error);
        return new Uri(run.Text.Trim());
    }

    // Returns the header with the cookie.
    private static async Task<string> OpenAsync(Uri link)
    {
        using var api = new ApiClient(link);
        return $"Cookie: {(await api.GetAsync(link.PathAndQuery)).Expect(303).Header("Set-Cookie")!.Split(';')[0]}";
    }
}
