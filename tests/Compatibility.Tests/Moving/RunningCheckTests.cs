using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Coordination.Compatibility.Tests.Moving.Servers;
using Coordination.Migration;
using Coordination.Migration.Files;
using Coordination.Storage.Folders;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary><c>migrate check</c> beside a real ZooKeeper that serves.</summary>
[Trait("Length", "long")]
public sealed class RunningCheckTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();

    private static SiloOptions ZooKeeper => new() { Command = ApacheZooKeeper.Command };

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Healthy_ensemble_has_no_finding_and_other_servers_are_found()
    {
        await using var ensemble = new ZooKeeperEnsemble(ZooKeeper);
        var leader = await ensemble.FindLeaderAsync();
        foreach (var server in ensemble.Servers)
        {
            var healthy = await CheckAsync(server, static line => line);
            Assert.Equal((0, ""), (healthy.ExitCode, healthy.Text));
            Assert.Contains($"Compared with ZooKeeper at {server.HostAndPort}", healthy.Error);
            Assert.DoesNotContain("Could not compare", healthy.Error);
        }

        string own = Directory.CreateDirectory(Path.Combine(leader.DataDirectory, "coordination")).FullName;
        File.WriteAllText(Path.Combine(own, MemberFile.Name), "");
        Assert.Contains("as after a trial or a rollback", (await CheckAsync(leader, static line => line)).Text);
        Directory.Delete(own, recursive: true);

        var alone = await CheckAsync(leader, static line => line.StartsWith("server.") ? "" : line);
        Assert.Contains("is in the mode leader, but the silo would serve alone", alone.Text);
        int other = Array.FindIndex(ensemble.Servers, server => server != leader) + 1;
        var renamed = await CheckAsync(leader, line => line.Replace($"server.{other}=", "server.7="));
        Assert.Contains("has the voters 1, 2, 3, but the silo would have", renamed.Text);
        var observing = await CheckAsync(
            ensemble.Servers[other - 1], line => line.StartsWith($"server.{other}=") ? $"{line}:observer" : line);
        Assert.Contains("is in the mode follower, but the silo would observe", observing.Text);
    }

    [Fact]
    public async Task Settings_from_unknown_places_are_found_by_their_effects()
    {
        await using var server = SiloProcess.Launch(ZooKeeper with
        {
            Environment = new Dictionary<string, string>
            {
                ["JAVA_TOOL_OPTIONS"] = "-Dzookeeper.enforce.auth.enabled=true -Dzookeeper.enforce.auth.schemes=digest",
            },
        });
        await server.WaitUntilReadyAsync();
        int port = FreePort.Take();

        var check = await CheckAsync(
            server, line => line.StartsWith("4lw") ? "" : line.StartsWith("clientPort=") ? $"clientPort={port}" : line,
            $"--servers {server.HostAndPort} --digest anna:secret");

        Assert.Equal(4, check.ExitCode);
        Assert.Contains("rejects a client without a login, but the silo would accept it", check.Text);
        Assert.Contains("answers ruok, isro, conf, envi, mntr, stat, wchs, but the silo would not", check.Text);
        Assert.Contains($"listens on {server.ClientEndPoint.Port}, but the silo would listen on {port}", check.Text);

        const string Login = "enforce.auth.enabled=true\nenforce.auth.schemes=digest";
        var corrected = await CheckAsync(server, static line => line.StartsWith("4lw") ? $"{line}\n{Login}" : line);
        Assert.Equal((0, ""), (corrected.ExitCode, corrected.Text));
    }

    [Fact]
    public async Task Server_is_compared_through_its_secure_port()
    {
        using var authority = new TestAuthority("clients");
        using var certificate = authority.Sign("CN=localhost");
        using var key = certificate.GetECDsaPrivateKey()!;
        string store = _folder.Combine("both.pem");
        File.WriteAllText(store, $"{key.ExportPkcs8PrivateKeyPem()}\n{certificate.ExportCertificatePem()}\n");
        File.WriteAllText(_folder.Combine("root.pem"), authority.Pem);
        int port = FreePort.Take();
        await using var server = await SiloProcess.StartAsync(ZooKeeper with
        {
            Arguments = ["--secure-client-port", $"{port}", "--tls-key-store", store, "--tls-trust", _folder.Combine("root.pem")],
        });
        const string Tls = "--tls-ca root.pem --tls-cert both.pem";

        var healthy = await CheckAsync(server, static line => line, Tls);
        Assert.Equal((0, ""), (healthy.ExitCode, healthy.Text));
        Assert.Contains($"Compared with ZooKeeper at 127.0.0.1:{port}", healthy.Error);
        Assert.DoesNotContain("Could not compare", healthy.Error);

        var changed = await CheckAsync(
            server, static line => line.StartsWith("4lw") || line.StartsWith("secureClientPort") ? "" : line,
            $"{Tls} --servers 127.0.0.1:{port}");
        Assert.Contains($"listens on {port}, but the silo would not", changed.Text);
        Assert.Contains("answers ruok, isro, conf, envi, mntr, stat, wchs, but the silo would not", changed.Text);

        string ownPorts = $"COORDINATION_CLIENT_PORT={FreePort.Take()} COORDINATION_GATEWAY_PORT=0";
        var plain = await CheckAsync(server, static line => line.StartsWith("clientPort") ? "" : line, variables: ownPorts);
        Assert.Contains("because it accepts only TLS", plain.Error);
        var rejected = await CheckAsync(server, static line => line, "--tls-ca root.pem");
        Assert.Contains("Could not compare with the running ZooKeeper", rejected.Error);
        Assert.Equal((0, ""), (rejected.ExitCode, rejected.Text));
    }

    [Fact]
    public async Task Admin_port_counts_as_free_only_if_this_server_has_it()
    {
        int[] ports = [FreePort.Take(), FreePort.Take(), FreePort.Take()];
        await using var server = SiloProcess.Launch(ZooKeeper with { Arguments = ["--http-port", $"{ports[0]}"] });
        await using var neighbour = SiloProcess.Launch(ZooKeeper with { Arguments = ["--http-port", $"{ports[1]}"] });
        await Task.WhenAll(server.WaitUntilReadyAsync(), neighbour.WaitUntilReadyAsync());
        using var silent = new TcpListener(IPAddress.Loopback, ports[2]);
        silent.Start();

        var own = await CheckAsync(server, static line => line);
        Assert.Equal((0, ""), (own.ExitCode, own.Text));
        Assert.DoesNotContain("Could not compare", own.Error);
        Assert.Contains($"127.0.0.1:{ports[1]} is in use", (await CheckWithAsync(ports[1])).Text);
        var unknown = await CheckWithAsync(ports[2]);
        Assert.Equal((0, ""), (unknown.ExitCode, unknown.Text));
        Assert.Contains("Could not compare the admin port", unknown.Error);

        Task<ToolRun> CheckWithAsync(int port) =>
            CheckAsync(server, line => line.StartsWith("admin.serverPort") ? $"admin.serverPort={port}" : line);
    }

    [Fact]
    public async Task Folder_is_checked_while_the_server_writes_logs_and_snapshots()
    {
        await using var server = await SiloProcess.StartAsync(ZooKeeperEnsemble.Options);
        await using var client = await RawZooKeeperClient.ConnectAsync(server.ClientEndPoint);
        Assert.True((await client.CreateAsync("/busy", [])).IsOk);
        using var ending = new CancellationTokenSource();
        var writing = Task.Run(async () =>
        {
            while (!ending.IsCancellationRequested)
                Assert.True((await client.SetDataAsync("/busy", new byte[5000])).IsOk);
        });

        int overlaps = 0;
        await Wait.UntilAsync(() =>
        {
            var folder = ServerFolder.Open(server.DataDirectory, null);
            using var state = ServerState.LoadRunning(folder, default);
            Assert.Empty(state.Gaps);
            overlaps += folder.HasChanged() ? 1 : 0;
            return overlaps == 30;
        });
        Assert.Equal("", (await Migrate.ExpectAsync(0, null, "check", server.DataDirectory)).Text);
        var check = await CheckAsync(server, static line => line);
        Assert.Equal((0, ""), (check.ExitCode, check.Text));

        await ending.CancelAsync();
        await writing;
    }

    [Fact]
    public async Task Deleted_last_log_is_found()
    {
        await using var server = await SiloProcess.StartAsync(ZooKeeper);
        await using (var first = await RawZooKeeperClient.ConnectAsync(server.ClientEndPoint))
            Assert.True((await first.CreateAsync("/kept", [])).IsOk);
        // After a restart, the next session begins a second log.
        await server.TerminateAsync(Wait.Timeout);
        server.LaunchAgain();
        await server.WaitUntilReadyAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(server.ClientEndPoint);
        File.Delete(ServerFolder.Open(server.DataDirectory, null).Logs[^1].Path);
        Assert.True((await client.CreateAsync("/lost", [])).IsOk);

        var check = await CheckAsync(server, static line => line);

        Assert.Equal(4, check.ExitCode);
        Assert.Contains("but its folder ends at", check.Text);
    }

    private Task<ToolRun> CheckAsync(SiloProcess server, Func<string, string> change, string arguments = "", string variables = "")
    {
        string[] lines = File.ReadAllLines(Path.Combine(server.DataDirectory, "zoo.cfg"));
        File.WriteAllLines(_folder.Combine("zoo.cfg"), lines.Select(change));
        File.WriteAllText(_folder.Combine("secret"), new string('s', 32));
        string command = $"{variables} COORDINATION_ENSEMBLE_SECRET_FILE=secret coordination migrate check zoo.cfg {arguments}";
        return ToolRun.RunShellAsync("", $"cd '{_folder.Path}'\n{command}");
    }
}
