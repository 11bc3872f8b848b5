using System.Net;
using Coordination.WebConsole.Access;
using static Coordination.WebConsole.Tests.Support.ApiClient;
using static Coordination.WebConsole.Tests.Support.ConsoleUnderTest;

namespace Coordination.WebConsole.Tests.Http;

[Collection(SharedServers.Name)]
public sealed class LoginTests(SharedServers servers)
{
    [Fact]
    public Task Silo_accepts_changes_only_from_known_users() => CheckChangesAsync(ServerKind.Silo);

    [Fact]
    [Trait("Length", "long")]
    public Task Tool_accepts_changes_only_from_known_users() => CheckChangesAsync(ServerKind.ZooKeeper);

    [Fact]
    public Task Silo_applies_the_ACLs_to_each_user() => CheckAclsAsync(ServerKind.Silo);

    [Fact]
    [Trait("Length", "long")]
    public Task Tool_applies_the_ACLs_to_each_user() => CheckAclsAsync(ServerKind.ZooKeeper);

    [Fact]
    public async Task History_hides_what_the_ACL_protects()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await console.Client.CreateAsync($"{root}/a", "top secret", OnlyFor(DigestOf("editor")));
        await console.Client.DeleteAsync($"{root}/a");
        string url = $"history{root}?recursive=true";
        Assert.Contains("top secret", (await console.Api("editor").GetAsync(url)).Text);
        Assert.DoesNotContain("top secret", (await console.Api("second").GetAsync(url)).Expect(200).Text);
        string change = (await console.Api("editor").GetAsync($"/history{root}")).Text.Split("change=")[1].Split('"')[0];
        (await console.Api("second").GetAsync($"/restore{root}/a?change={change}")).Expect(404);
        string summary = (await console.Api("editor").GetAsync($"/restore{root}/a?change={change}")).Expect(200).Text;
        Assert.Contains("digest:editor: all permissions", summary);
        Assert.DoesNotContain(DigestOf("editor").Id, System.Net.WebUtility.HtmlDecode(summary));
    }

    [Fact]
    public async Task Changed_cookie_is_no_login()
    {
        var console = await servers.GetAsync();
        using var api = console.Api();
        string url = $"znodes{await console.CreateRootAsync()}";
        string[] editor = (await api.LogInAsync("editor")).Split('.'), viewer = (await api.LogInAsync("viewer")).Split('.');
        (await api.PutAsync(url, "x", string.Join('.', editor))).Expect(200);
        (await api.PutAsync(url, "x", string.Join('.', [viewer[0], editor[1], .. viewer[2..]]))).Expect(401);
        (await api.PutAsync(url, "x", string.Join('.', [.. editor[..2], "9999999999", editor[3]]))).Expect(401);
        (await api.PutAsync(url, "x", $"{editor[0]}.!.9999999999.x")).Expect(401);
    }

    [Theory]
    [InlineData("/size?x=1", "/size?x=1")]
    [InlineData("//localhost:1/", "/")]
    [InlineData("/\\localhost:1/", "/")]
    [InlineData("/\t/localhost:1/", "/")]
    [InlineData("http://localhost:1/", "/")]
    public async Task Login_returns_only_to_pages_of_the_console(string requested, string location)
    {
        using var api = (await servers.GetAsync()).Api();
        var reply = await api.SendAsync(
            "POST", "/login", Form(("name", "editor"), ("password", PasswordOf("editor")), ("return", requested)));
        Assert.Equal(location, reply.Expect(303).Header("Location"));
        Assert.Contains("samesite=lax; httponly", reply.Header("Set-Cookie"));
    }

    [Fact]
    public void Guesses_at_one_name_block_no_other()
    {
        var throttle = new LoginThrottle();
        for (int i = 0; i < 10; i++)
            throttle.CountFailure(IPAddress.Loopback, "guessed");
        Assert.True(throttle.IsBlocked(IPAddress.Loopback, "guessed"));
        Assert.DoesNotContain(Enumerable.Range(0, 30_000), user => throttle.IsBlocked(IPAddress.Loopback, $"user {user}"));
    }

    [Fact]
    public async Task Repeated_wrong_passwords_block_the_name()
    {
        var console = await servers.GetAsync();
        using var api = new ApiClient(console.Url, "guessed\nname", "wrong");
        for (int i = 0; i < 10; i++)
            (await api.GetAsync("znodes")).Expect(401);
        (await api.GetAsync("znodes")).Expect(429);
        await console.Server.ExpectOutputAsync(@"Console login of guessed\x0aname from 127.0.0.1 failed");
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Audit_file_has_each_change_once_with_its_user()
    {
        using var folder = new TemporaryDirectory();
        string file = folder.Combine("audit.log");
        await using var console = await StartAsync(ServerKind.Silo, "--audit-enable", "true", "--audit-file", file);
        (await console.Api("editor").PutAsync("znodes/a", "x")).Expect(201);
        (await console.Api("second").SendAsync("DELETE", "znodes/a")).Expect(200);
        await Wait.UntilAsync(() => File.ReadAllText(file).Contains("operation=delete"), () => File.ReadAllText(file));
        Assert.Collection(
            File.ReadLines(file).Where(static line => line.Contains("znode=/a")),
            static line => Assert.Matches("user=[^\t]*editor\tip=127.0.0.1\toperation=create\t.*result=success", line),
            static line => Assert.Matches("user=[^\t]*second\tip=127.0.0.1\toperation=delete\t.*result=success", line));
        Assert.DoesNotContain("znode=/a", console.Output);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Server_that_requires_SASL_requires_a_login_for_reading()
    {
        int port = FreePort.Take();
        using var folder = new TemporaryDirectory();
        await File.WriteAllTextAsync(folder.Combine("users"), $"worker:{PasswordOf("worker")}");
        await using var silo = await SiloProcess.StartAsync(new SiloOptions
        {
            Arguments =
            [
                "--http-port", $"{port}", "--sasl-users-file", folder.Combine("users"),
                "--session-require-client-sasl-auth", "true",
            ],
        });
        var url = new Uri($"http://localhost:{port}");
        (await new ApiClient(url).GetAsync("size")).Expect(401);
        (await new ApiClient(url, "worker").GetAsync("znodes")).Expect(200);
    }

    private async Task CheckChangesAsync(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync();
        foreach (string method in (string[])["PUT", "POST", "DELETE"])
        {
            Assert.StartsWith(
                "Basic", (await console.Api().SendAsync(method, $"znodes{root}")).Expect(401).Header("WWW-Authenticate"));
            (await console.Api("viewer").SendAsync(method, $"znodes{root}")).Expect(403);
        }
        foreach (string action in (string[])["create", "edit", "acl", "copy", "rename", "delete", "restore"])
        {
            (await console.Api().SendAsync("POST", $"/{action}{root}", Form())).Expect(401);
            (await console.Api("viewer").SendAsync("POST", $"/{action}{root}", Form())).Expect(403);
        }
        foreach (string name in (string[])["invented", "editor", "super", "worker", "operator"])
            (await new ApiClient(console.Url, name, "invented").PutAsync($"znodes{root}", "x")).Expect(401);
        (await console.Api("viewer").GetAsync($"znodes{root}")).Expect(200);
        Assert.Equal(0, (await console.Client.GetDataAsync(root)).Version);

        (await console.Api("editor").PutAsync($"znodes{root}", "x")).Expect(200);
        string line = $"user=editor\tip=127.0.0.1\toperation=setData\tznode={root}\tresult=success";
        await Wait.UntilAsync(() => console.Output.Contains(line), () => console.Output);
    }

    private async Task CheckAclsAsync(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync();
        await console.Client.CreateAsync($"{root}/digest", "", OnlyFor(DigestOf("editor")));
        await console.Client.CreateAsync($"{root}/digest/secret-name", "");
        await console.Client.CreateAsync($"{root}/sasl", "", OnlyFor(new Identity("sasl", "worker")));
        (ApiClient Api, int Digest, int Sasl)[] users =
        [
            (console.Api("editor"), 200, 403), (console.Api("second"), 403, 403), (console.Api("super"), 200, 200),
            (new ApiClient(console.Url, "worker", "worker-password"), 403, 200),
        ];
        foreach (var (api, digest, sasl) in users)
        {
            (await api.PutAsync($"znodes{root}/digest", "x")).Expect(digest);
            (await api.PutAsync($"znodes{root}/sasl", "x")).Expect(sasl);
            foreach (string resource in (string[])["znodes", "children", "size", "locks", "jobs"])
                (await api.GetAsync($"{resource}{root}/digest")).Expect(digest);
            var search = (await api.GetAsync($"/tree{root}?search=secret&deep=true")).Expect(200);
            Assert.Equal(digest == 200, search.Text.Contains("secret-name"));
        }
        (await console.Api().GetAsync($"/download{root}/digest")).Expect(403);
    }
}
