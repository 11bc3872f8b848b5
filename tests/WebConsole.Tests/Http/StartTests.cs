using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using static Coordination.WebConsole.Tests.Support.ConsoleUnderTest;

namespace Coordination.WebConsole.Tests.Http;

[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class StartTests(SharedServers servers)
{
    [Fact]
    public async Task Silo_loads_the_console_at_its_first_request()
    {
        await using var console = await StartAsync(ServerKind.Silo);
        await console.Server.ExpectOutputAsync(" as process ");
        string maps = $"/proc/{Regex.Match(console.Output, @"as process (\d+)").Groups[1].Value}/maps";
        (await console.Api().GetAsync("/metrics")).Expect(200);
        Assert.DoesNotMatch(@"Coordination\.(WebConsole|Client)\.dll|AspNetCore\.Components", await File.ReadAllTextAsync(maps));
        Assert.Contains("console at /", console.Output);
        (await console.Api().GetAsync("/")).Expect(200);
        Assert.Contains("Coordination.WebConsole.dll", await File.ReadAllTextAsync(maps));
    }

    [Theory]
    [InlineData("--console-read-only misspelled", "--console-read-only contains misspelled")]
    [InlineData("--console-users-file missing.txt", "cannot read --console-users-file missing.txt")]
    [InlineData("--orleans-dashboard true --console false", "--orleans-dashboard needs the console")]
    [InlineData(
        "--console-anonymous-read true --enforce-auth-enabled true --enforce-auth-schemes digest",
        "--console-anonymous-read is true, but the silo requires clients to authenticate")]
    [InlineData("--console-path-prefix /zk", "--console-path-prefix is for a proxy, so it needs --console true")]
    [InlineData("--console true --console-path-prefix /a/../b", "--console-path-prefix is /a/../b, but must be a path such as")]
    [InlineData("--http-tls true", "--http-tls needs --tls-certificate")]
    public async Task Silo_rejects_an_invalid_option(string arguments, string message)
    {
        await using var silo = SiloProcess.Launch(new SiloOptions { Arguments = arguments.Split(' '), NeedsNewProcess = true });
        Assert.NotEqual(0, await silo.WaitForExitAsync(Wait.Timeout));
        Assert.Contains(message, silo.Output);
    }

    [Theory]
    [InlineData("--http-address 0.0.0.0", 2, "add --console true")]
    [InlineData("--users-file missing.txt", 2, "cannot read --users-file missing.txt")]
    [InlineData("--read-only misspelled", 2, "--read-only contains misspelled")]
    [InlineData("--console-path-prefix /zk", 2, "needs --console true")]
    [InlineData("--console --console-path-prefix zk", 2, "--console-path-prefix needs a path such as /coordination")]
    [InlineData("--http-port USED", 1, "cannot listen on 127.0.0.1:")]
    public async Task Tool_rejects_an_invalid_option(string arguments, int exitCode, string message)
    {
        var console = await servers.GetAsync();
        string[] options = arguments.Replace("USED", $"{console.Url.Port}").Split(' ');
        await using var tool = new ToolProcess(["--servers", console.Server.HostAndPort, "--timeout", "60", .. options]);
        Assert.Equal(exitCode, await tool.WaitForExitAsync());
        Assert.Contains(message, Assert.Single(tool.Output.Trim().Split('\n')));
    }

    [Fact]
    public async Task Tool_with_a_client_certificate_rejects_anonymous_reading()
    {
        using var folder = new TemporaryDirectory();
        using var authority = new TestAuthority("authority");
        using var certificate = authority.Sign("CN=console");
        using var key = (AsymmetricAlgorithm?)certificate.GetECDsaPrivateKey() ?? certificate.GetRSAPrivateKey()!;
        string file = folder.Combine("client.pem");
        await File.WriteAllTextAsync(file, $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}");
        string server = (await servers.GetAsync()).Server.HostAndPort;
        await using var tool = new ToolProcess(["--servers", server, "--tls-cert", file, "--console-anonymous-read"]);
        Assert.Equal(2, await tool.WaitForExitAsync());
        Assert.Contains("the permissions of the client certificate", tool.Output);
    }

    [Fact]
    public async Task Tool_ends_the_access_of_a_user_who_is_removed_from_its_file()
    {
        var console = await servers.GetAsync();
        using var folder = new TemporaryDirectory();
        string file = folder.Combine("users"), kept = $"second:{PasswordOf("second")}\n";
        await File.WriteAllTextAsync(file, $"{kept}editor:{PasswordOf("editor")}\n");
        await using var tool = new ToolProcess(["--servers", console.Server.HostAndPort, "--timeout", "60", "--users-file", file]);
        var url = await tool.ReadUrlAsync();
        using ApiClient browser = new(url), editor = new(url, "editor"), second = new(url, "second");
        string cookie = await browser.LogInAsync("editor");
        (await browser.GetAsync("/tree/zookeeper", cookie)).Expect(200);
        (await editor.GetAsync("znodes/zookeeper")).Expect(200);

        await File.WriteAllTextAsync(file, kept);

        await Wait.UntilAsync(async () => (await browser.GetAsync("/tree/zookeeper", cookie)).Status == 401, () => tool.Output);
        (await editor.GetAsync("znodes/zookeeper")).Expect(401);
        (await second.GetAsync("znodes/zookeeper")).Expect(200);
    }

    [Fact]
    public async Task Only_the_operator_has_the_identity_of_the_tool()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await console.Client.CreateAsync($"{root}/a", "", OnlyFor(DigestOf("second")));
        await using var tool = new ToolProcess(
        [
            "--servers", console.Server.HostAndPort + root, "--timeout", "60", "--digest", $"second:{PasswordOf("second")}",
            .. SiloOptions.AnonymousConsole,
        ]);
        var url = await tool.ReadUrlAsync();
        (await new ApiClient(url).GetAsync("znodes/a")).Expect(403);
        (await new ApiClient(url, "operator", await tool.ReadPasswordAsync()).PutAsync("znodes/a", "x")).Expect(200);
        Assert.Equal("x", (await console.Client.GetDataAsync($"{root}/a")).Text);
        tool.Interrupt();
        Assert.Equal(0, await tool.WaitForExitAsync());
    }
}
