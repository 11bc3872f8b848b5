using System.Diagnostics;
using System.Net;
using System.Runtime.Versioning;
using Coordination.Testing.RawProtocol;

namespace Coordination.Tool.Tests;

/// <summary>The superuser that a silo without a configured one generates, and the file in which the tool finds it.</summary>
[Trait("Length", "long")]
[SupportedOSPlatform("linux")]
public sealed class LocalSuperuserTests : IDisposable
{
    private const int Denied = 5;

    private readonly TemporaryDirectory _folder = new();

    [LinuxFact]
    public async Task Tool_administers_a_default_silo_but_not_through_a_proxy()
    {
        await using var silo = await SiloProcess.StartAsync();
        await using var proxy = new TcpProxy(silo.ClientEndPoint);
        await using var client = await ConnectAsync(silo);
        string[][] commands =
        [
            ["backup", _folder.Combine("backup")], ["migrate", "export", _folder.Combine("export")], ["restrict"],
            ["drain", "--end", "SERVER"], ["end-session", $"0x{client.SessionId:x}", "--yes"],
        ];
        foreach (string[] command in commands)
        {
            foreach (var (server, exitCode) in ((string, int)[])[($"{proxy.EndPoint}", Denied), (silo.HostAndPort, 0)])
                await ExpectAsync(exitCode, server, [.. command.Select(word => word == "SERVER" ? server : word)]);
        }
        await Wait.ForAsync(client.Ended);
    }

    [LinuxFact]
    public async Task File_serves_only_commands_for_administrators_without_a_login()
    {
        await using var silo = await SiloProcess.StartAsync();
        await using var owner = await ConnectAsync(silo);
        await owner.AuthenticateAsync("digest", "owner:secret");
        await owner.CreateAsync("/secret", null, CreateMode.Persistent, AclEntry.CreatorAll);

        await ExpectAsync(Denied, silo.HostAndPort, "get", "/secret");
        await ExpectAsync(Denied, silo.HostAndPort, "set", "/secret", "x");
        await ExpectAsync(Denied, silo.HostAndPort, "restrict", "--digest", "owner:secret");
        var run = await ToolRun.RunShellAsync(silo.HostAndPort, "COORDINATION_DIGEST=owner:secret coordination restrict");
        Assert.Equal(Denied, run.ExitCode);
    }

    [LinuxFact]
    public async Task Local_superuser_satisfies_required_logins_and_escapes_a_block()
    {
        await File.WriteAllTextAsync(_folder.Combine("users"), "shop:secret\n");
        await using var silo = await StartAsync(
            "--sasl-users-file", _folder.Combine("users"), "--session-require-client-sasl-auth", "true", "--digest-algorithm",
            "SHA-256");

        await ExpectAsync(0, silo.HostAndPort, "backup", _folder.Combine("backup"));
        await ExpectAsync(0, silo.HostAndPort, "restrict", "127.0.0.1", "--block", "--for", "1h");
        await ExpectAsync(0, silo.HostAndPort, "restrict", "127.0.0.1", "--lift");
        await ExpectAsync(Denied, silo.HostAndPort, "ls", "/");
        await ExpectAsync(Denied, silo.HostAndPort, "restrict", "--sasl", "shop:secret");
        await ExpectAsync(Denied, silo.HostAndPort, "restrict", "--digest", "local:guessed");
    }

    [LinuxFact]
    public async Task Each_start_has_a_private_file_with_a_new_login()
    {
        await using var silo = await StartAsync();
        var (first, login) = (silo.SuperuserFile!, silo.LocalLogin);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(first));
        Assert.Contains(silo.HostAndPort, await File.ReadAllLinesAsync(first));

        await silo.KillAsync();
        await silo.StartAgainAsync();

        Assert.False(File.Exists(first));
        await ExpectAsync(Denied, silo.HostAndPort, "restrict", "--digest", login);
        await ExpectAsync(0, silo.HostAndPort, "restrict");
        string second = silo.SuperuserFile!;
        await silo.TerminateAsync(Wait.Timeout);
        Assert.False(File.Exists(second));
    }

    [LinuxFact]
    public async Task Tool_finds_a_file_that_was_cleaned_up()
    {
        await using var silo = await StartAsync();
        File.Delete(silo.SuperuserFile!);
        await ExpectAsync(0, silo.HostAndPort, "restrict");
    }

    [LinuxFact]
    public async Task Other_address_with_the_same_port_receives_no_login()
    {
        await using var silo = await SiloProcess.StartAsync();
        await using var other = await StartAsync("--super-digest", BackupSilo.Option[1]);
        Assert.Null(other.SuperuserFile);
        await using var neighbour =
            new TcpProxy(silo.ClientEndPoint, new IPEndPoint(IPAddress.Parse("127.0.0.2"), silo.ClientEndPoint.Port));

        // The neighbour leads to the silo, which would accept its login.
        await ExpectAsync(Denied, $"{neighbour.EndPoint}", "restrict");
        await ExpectAsync(0, $"{neighbour.EndPoint},{other.HostAndPort},localhost:{silo.ClientEndPoint.Port}", "restrict");
        var run =
            await ToolRun.RunWithNameAsync("silos", ["127.0.0.2", "127.0.0.1"], $"silos:{silo.ClientEndPoint.Port}", "restrict");
        Assert.True(run.ExitCode == 0, run.Error);
    }

    [LinuxFact]
    public async Task Only_the_user_of_the_silo_and_root_find_the_file()
    {
        SkipException.ThrowIf(!Environment.IsPrivilegedProcess, "needs root");
        int port = FreePort.Take();
        var run = await ToolRun.RunShellAsync($"127.0.0.1:{port}", $$"""
            cd '{{_folder.Path}}' && chmod 755 . && mkdir -m 777 data
            cp -r '{{Path.GetDirectoryName(BuiltProgram.Find("src/Tool", "coordination"))}}' program
            as() { exec setpriv --reuid $1 --regid $1 --clear-groups env HOME=/ dotnet program/coordination.dll "${@:2}"; }
            as 60001 serve --client-port {{port}} --http-port 0 --gateway-port 0 >&2 &
            for user in 60001 0 60002; do (as $user restrict >&2); echo -n "$? "; done
            kill $! && wait
            """, TimeSpan.FromMinutes(2));
        Assert.True(run.Text == $"0 0 {Denied} ", run.Text + run.Error);
    }

    [LinuxFact]
    public async Task Silo_without_a_writable_folder_starts_and_says_so()
    {
        var tool = BuiltProgram.StartInfo("src/Tool", "coordination");
        const string Script = """
            mount --bind "$0" "$0"
            for folder in /dev/shm /tmp; do mount --rbind $folder $folder; mount -o remount,bind,ro $folder; done
            exec "$@"
            """;
        await using var silo = await SiloProcess.StartAsync(new SiloOptions
        {
            DataDirectory = _folder.Path,
            Program = () => new ProcessStartInfo(
                "unshare", ["-rm", "sh", "-ec", Script, _folder.Path, tool.FileName, .. tool.ArgumentList, "serve"]),
        });

        await silo.ExpectOutputAsync("warning: cannot write the file of the local superuser");
        await ExpectAsync(Denied, silo.HostAndPort, "restrict");
    }

    public void Dispose() => _folder.Dispose();

    private static Task<SiloProcess> StartAsync(params string[] arguments) =>
        SiloProcess.StartAsync(new SiloOptions { NeedsNewProcess = true, Arguments = arguments });

    private static async Task<RawZooKeeperClient> ConnectAsync(SiloProcess silo)
    {
        var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        return client;
    }

    private static async Task ExpectAsync(int exitCode, string servers, params string[] arguments)
    {
        var run = await ToolRun.RunAsync(servers, arguments);
        Assert.True(run.ExitCode == exitCode, $"{string.Join(' ', arguments)} at {servers} exits with {run.ExitCode}: {run.Error}");
    }
}
