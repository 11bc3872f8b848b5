using System.Runtime.Versioning;

namespace Coordination.Tool.Tests;

/// <summary>The programs as a user who has neither a name nor a home folder, like a <c>DynamicUser</c> of systemd.</summary>
[Trait("Length", "long")]
public sealed class MissingHomeTests(Servers servers)
{
    private const string WithoutHome = "env -u HOME unshare --map-user=62874";

    [LinuxFact]
    public async Task Tool_connects_with_TLS()
    {
        var (certificate, key) = servers.TlsFiles;
        var run = await CoordinatingShell.RunAsync(
            servers.Tls,
            $"{WithoutHome} coordination ls / --tls-ca '{servers.AuthorityFile}' --tls-cert '{certificate}' --tls-key '{key}'");
        DataTesting.Expect(0, run);
        Assert.Contains("zookeeper\n", run.Text);
    }

    [LinuxFact]
    [SupportedOSPlatform("linux")]
    public async Task Silo_serves_with_the_secret_of_an_ensemble()
    {
        using var folder = new TemporaryDirectory();
        string secret = folder.Combine("secret");
        await File.WriteAllTextAsync(secret, "the secret of the servers");
        var program = BuiltProgram.StartInfo("src/Silo", "Coordination.Silo");
        string command = folder.Combine("serve.sh");
        await File.WriteAllTextAsync(command, $"""
            #!/bin/sh
            exec {WithoutHome} '{program.FileName}' '{program.ArgumentList[0]}' "$@" \
              --ensemble 1=127.0.0.1:{FreePort.Take()} --server-id 1 --no-founding false --ensemble-secret-file '{secret}'
            """);
        File.SetUnixFileMode(command, UnixFileMode.UserRead | UnixFileMode.UserExecute);

        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Command = command });

        Assert.Equal("/served\n", (await ToolRun.RunAsync(silo.HostAndPort, "create", "/served")).Text);
    }
}
