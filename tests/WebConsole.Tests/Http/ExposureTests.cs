using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using static Coordination.WebConsole.Tests.Support.ConsoleUnderTest;

namespace Coordination.WebConsole.Tests.Http;

/// <summary>Which requests reach the console. Every request goes to the test's own silo; other hosts appear only in
/// headers.</summary>
[Collection(SharedServers.Name)]
public sealed class ExposureTests(SharedServers servers)
{
    private static readonly string[] s_notLoopback =
    [
        "Host: rebound.example", "Host: localhost.example", "X-Forwarded-For: 127.0.0.1", "X-Forwarded-Host: localhost",
        "Forwarded: for=127.0.0.1", "Via: 1.1 proxy", "X-Real-IP: 127.0.0.1",
    ];

    private static readonly string[] s_readUrls =
    [
        "/", "/tree/zookeeper", "/locks", "/sessions", "/cluster", "/size", "/download/zookeeper", "znodes", "children", "acl",
        "events", "locks", "size", "sessions", "cluster", "figures", "/queues", "/jobs", "jobs",
    ];

    [Fact]
    public async Task Default_console_rejects_other_host_names_and_proxies()
    {
        var console = await servers.GetAsync();
        using var api = console.Api("editor");
        foreach (string header in s_notLoopback)
        {
            (await api.GetAsync("/", header)).Expect(403);
            Assert.Contains("--console true", (await api.GetAsync("znodes", header)).Expect(403)["detail"]);
            (await api.GetAsync("/metrics", header)).Expect(200);
        }
        (await new ApiClient(console.Url) { Version = new(1, 0) }.GetAsync("znodes")).Expect(403);
        (await api.GetAsync("znodes", "Host: LOCALHOST:1")).Expect(200);
        (await api.GetAsync("znodes", "Host: [::1]:1")).Expect(200);
    }

    [Theory]
    [InlineData("Sec-Fetch-Site: cross-site")]
    [InlineData("Sec-Fetch-Site: same-site")]
    [InlineData("Origin: http://127.0.0.1:1")]
    [InlineData("Origin: null")]
    public async Task Request_from_another_origin_is_rejected_unless_it_follows_a_link(string header)
    {
        var console = await servers.GetAsync();
        using var api = console.Api("editor");
        string url = $"znodes{await console.CreateRootAsync()}";
        (await api.PutAsync(url, "x", header)).Expect(403);
        (await api.SendAsync("POST", "/logout", null, header, "Sec-Fetch-Dest: document")).Expect(403);
        (await api.GetAsync("size", header, "Sec-Fetch-Dest: image")).Expect(403);
        (await api.GetAsync("/size", header, "Sec-Fetch-Dest: document")).Expect(200);
        Assert.Equal("1", (await api.PutAsync(url, "x", $"Origin: http://{console.Url.Authority}"))["version"]);
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/missing")]
    [InlineData("/download/zookeeper")]
    [InlineData("/api/v1/znodes")]
    public async Task Response_forbids_framing_and_sniffing(string url)
    {
        var reply = await (await servers.GetAsync()).Api().GetAsync(url);
        Assert.Contains("frame-ancestors 'none'", reply.Header("Content-Security-Policy"));
        Assert.Equal(("DENY", "nosniff"), (reply.Header("X-Frame-Options"), reply.Header("X-Content-Type-Options")));
    }

    [Theory]
    [InlineData("--http-address", "0.0.0.0")]
    [InlineData("--console", "false")]
    [Trait("Length", "long")]
    public async Task Console_is_off_but_monitoring_works(string option, string value)
    {
        await using var console = await StartAsync(ServerKind.Silo, option, value);
        using var api = console.Api("super");
        foreach (string url in (string[])["/", "/api/v1/znodes", "/orleans/"])
            Assert.Contains("--console true", (await api.GetAsync(url)).Expect(404).Text);
        foreach (string url in (string[])["/metrics", "/healthz", "/commands", "/commands/ruok"])
            (await api.GetAsync(url)).Expect(200);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Enabled_console_needs_a_login_even_on_loopback()
    {
        await using var console = await StartAsync(ServerKind.Silo, "--console", "true", "--orleans-dashboard", "true");
        using var anonymous = console.Api();
        using var viewer = console.Api("viewer");
        foreach (string url in (string[])[.. s_readUrls, "/history", "/api/v1/history", "/orleans/", "/orleans/version"])
        {
            await ExpectAsync(anonymous, url, 401);
            await ExpectAsync(anonymous, url, 401, "Connection: Upgrade", "Upgrade: websocket");
            await ExpectAsync(viewer, url, 200, s_notLoopback[0]);
        }
        Assert.Contains("coordination console-link", (await anonymous.GetAsync("znodes"))["detail"]);
        foreach (string url in (string[])["/login", "/assets/console.css", "openapi.json", "/metrics", "/healthz", "/commands"])
            await ExpectAsync(anonymous, url, 200);
        // The console reads the URL as it was sent, and the dashboard's routing after normalization.
        using var verbatim = new ApiClient(console.Url) { SendsPathsAsIs = true };
        await ExpectAsync(verbatim, "/ORLEANS/version", 404);
        await ExpectAsync(verbatim, "/%6Frleans/version", 401);
        await ExpectAsync(verbatim, "/assets/../orleans/version", 400);
    }

    [Theory]
    [InlineData("--console true --console-anonymous-read true", 200, 200)]
    [InlineData("--console-anonymous-read true", 200, 403)]
    [InlineData("--console-anonymous-read false", 401, 403)]
    [Trait("Length", "long")]
    public async Task Silo_option_decides_about_reading_without_a_login(string options, int local, int remote)
    {
        await using var console = await StartAsync(ServerKind.Silo, options.Split(' '));
        // Only a silo's own console has these.
        await ExpectAnonymousAccessAsync(console.Url, local, remote, "/top", "top");
    }

    [Theory]
    [InlineData("", 401, 403)]
    [InlineData("--console", 401, 401)]
    [InlineData("--console true --console-anonymous-read", 200, 200)]
    [Trait("Length", "long")]
    public async Task Tool_option_decides_about_reading_without_a_login(string options, int local, int remote)
    {
        string server = (await servers.GetAsync()).Server.HostAndPort;
        await using var tool = new ToolProcess(
            ["--servers", server, "--timeout", "60", .. options.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);
        await ExpectAnonymousAccessAsync(await tool.ReadUrlAsync(), local, remote);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Client_certificate_is_a_login_with_its_subject()
    {
        using var folder = new TemporaryDirectory();
        using var authority = new TestAuthority("authority");
        using var other = new TestAuthority("other");
        await File.WriteAllTextAsync(folder.Combine("trust.pem"), authority.Pem);
        await File.WriteAllBytesAsync(folder.Combine("server.p12"), authority.Sign("CN=localhost").Export(X509ContentType.Pkcs12));
        await using var console = await StartAsync(
            ServerKind.Silo, "--http-tls", "true", "--tls-key-store", folder.Combine("server.p12"), "--tls-trust",
            folder.Combine("trust.pem"));
        await console.Client.CreateAsync("/a", "", OnlyFor(new Identity("x509", "CN=deploy")));

        (await With(authority.Sign("CN=deploy")).PutAsync("znodes/a", "x")).Expect(200);
        Assert.Equal("NoAuth", (await With(authority.Sign("CN=build")).PutAsync("znodes/a", "x")).Expect(403)["code"]);
        Assert.Contains(
            "only read", (await With(authority.Sign("CN=viewer,O=Example")).PutAsync("znodes/b", "x")).Expect(403)["detail"]);
        (await With(null).PutAsync("znodes/a", "x")).Expect(401);
        await Assert.ThrowsAsync<HttpRequestException>(() => With(other.Sign("CN=deploy")).PutAsync("znodes/a", "x"));
        var login =
            await With(null).SendAsync("POST", "/login", ApiClient.Form(("name", "editor"), ("password", PasswordOf("editor"))));
        Assert.Contains("secure", login.Header("Set-Cookie"));

        ApiClient With(X509Certificate2? certificate)
        {
            var api = new ApiClient(new UriBuilder(console.Url) { Scheme = "https" }.Uri);
            api.Handler.SslOptions = new SslClientAuthenticationOptions
            {
                ClientCertificateContext = certificate is null
                    ? null
                    : SslStreamCertificateContext.Create(certificate, null, offline: true),
                CertificateChainPolicy = new X509ChainPolicy
                {
                    TrustMode = X509ChainTrustMode.CustomRootTrust,
                    RevocationMode = X509RevocationMode.NoCheck,
                    CustomTrustStore = { X509Certificate2.CreateFromPem(authority.Pem) },
                },
            };
            return api;
        }
    }

    private static async Task ExpectAnonymousAccessAsync(Uri console, int local, int remote, params string[] moreUrls)
    {
        using var api = new ApiClient(console);
        foreach (string url in s_readUrls.Concat(moreUrls))
        {
            await ExpectAsync(api, url, local);
            await ExpectAsync(api, url, remote, s_notLoopback[0]);
        }
        (await api.PutAsync("znodes/a", "x")).Expect(401);
    }

    // An event stream has no end, so the body is not read.
    private static async Task ExpectAsync(ApiClient api, string url, int status, params string[] headers)
    {
        using var response = await api.OpenAsync("GET", url, null, headers);
        Assert.Equal((url, status), (url, (int)response.StatusCode));
    }
}
