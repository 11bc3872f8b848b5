using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Coordination.Testing.RawProtocol;

namespace Coordination.Tool.Tests;

public sealed class CoordinatingStatusTests
{
    private const string Forbidden = "srvr is not executed because it is not in the whitelist.\n";

    [Theory]
    [InlineData(0, "", "leader 2000", "follower 2000", "observer 1500")]
    [InlineData(1, "is 1500 transactions behind", "leader 2000", "follower 500")]
    [InlineData(1, "is read-only", "read-only 2000")]
    [InlineData(1, "do not belong to one ensemble", "leader 2000", "standalone 2000")]
    [InlineData(1, "only 2 of 3 voting servers are in sync", "leader 2000 quorum_size=3 synced_followers=1", "follower 2000")]
    [InlineData(1, "only 2 of 3 voting", "leader 2000 quorum_size=3 synced_followers=2 ensemble_missing_voters=1")]
    [InlineData(1, "after 7000 ms", "follower 1 ensemble_disk_stalled=1 ensemble_behind=1 ensemble_last_flush_ms=7000")]
    [InlineData(1, "is being repaired", "follower 1 ensemble_damaged=1")]
    [InlineData(1, "differs from that of another server", "follower 1 ensemble_digest_mismatch=1")]
    [InlineData(0, "repairs since its start: 2", "follower 1 ensemble_repairs_total=2")]
    [InlineData(1, "is 6000 ms behind the leader", "follower 2000 ensemble_behind=1 ensemble_lag_ms=6000")]
    [InlineData(1, "does not permit the four-letter word 'srvr' (4lw.commands.whitelist, or --four-letter-words of our silos)", "forbidden")]
    [InlineData(1, "does not serve clients", "stopped")]
    [InlineData(6, "does not answer", "leader 2000", "absent")]
    public async Task Status_fails_with_the_problem_that_it_finds(int exitCode, string message, params string[] servers)
    {
        var mocks = servers.Select(static server => new MockServer(server)).ToList();
        try
        {
            string addresses = string.Join(',', mocks.Select(static mock => mock.Address));
            var run = await ToolRun.RunAsync(addresses, "status", "--timeout", "10", "-o", "json");
            Assert.True(run.ExitCode == exitCode, $"exit code {run.ExitCode} instead of {exitCode}: {run.Error}");
            var problems = JsonDocument.Parse(run.Text).RootElement.GetProperty("problems").EnumerateArray().ToList();
            Assert.Equal(exitCode == 0 ? 0 : 1, problems.Count);
            Assert.All(problems, problem => Assert.Contains(message, problem.GetString()));
            string error = run.Error.ReplaceLineEndings("\n");
            Assert.Contains(message, error);
            Assert.All(problems, problem => Assert.Contains($"coordination: {problem.GetString()}\n", error));
        }
        finally
        {
            mocks.ForEach(static mock => mock.Dispose());
        }
    }

    [Theory]
    [InlineData("warning", null, 0)]
    [InlineData("warning", "critical", 0)]
    [InlineData("warning", "warning", 1)]
    [InlineData("critical", null, 0)]
    [InlineData("critical", "critical", 1)]
    public async Task Status_fails_for_a_finding_only_if_asked(string severity, string? failOn, int exitCode)
    {
        using var silo = new MockServer("standalone 1", $$"""
            {"servers": [], "findings": [{"text": "It is slow.", "action": "Wait.", "cause": "slow-disk",
              "severity": "{{severity}}", "evidence": "800 ms\u001b[2J", "later": 1}]}
            """);
        var run = await ToolRun.RunAsync(silo.Address, ["status", .. failOn is null ? [] : (string[])["--fail-on", failOn]]);
        Assert.Equal(exitCode, run.ExitCode);
        Assert.Matches(
            $@"coordination: {severity}: It is slow.\s+cause: +slow-disk\s+evidence: 800 ms.*\s+action: +Wait.", run.Error);
        Assert.Contains("runbook:  docs/operate/alerts.md#slow-disk", run.Error);
        Assert.DoesNotContain('\u001b', run.Error);
    }

    [Theory]
    [InlineData("diag is not executed because it is not in the whitelist.\n", "does not permit the four-letter word 'diag'")]
    [InlineData("", "has closed the connection")]
    [InlineData("""{"findings": [null], "servers": []}""", "has sent an invalid one")]
    public async Task Status_succeeds_with_a_hint_when_a_silo_sends_no_diagnosis(string diag, string hint)
    {
        using var silo = new MockServer("standalone 1", diag);
        var run = await ToolRun.RunAsync(silo.Address, "status");
        Assert.Equal(0, run.ExitCode);
        Assert.Matches($"the diagnosis is missing: .*{hint}", run.Error);
    }

    [Fact]
    public async Task Status_warns_when_all_servers_list_one_address()
    {
        string address = $"127.0.0.1:{FreePort.Take()}";
        using var silo = new MockServer("follower 1", at: address, diag: $$"""
            {"findings": [], "servers": [{"id": 1, "address": "{{address}}"}, {"id": 2, "address": "{{address}}"}]}
            """);
        var run = await ToolRun.RunAsync(address, "status", "--all");
        Assert.Contains($"lists {address} for 2 servers, so only the given servers are shown", run.Error);
    }

    [Theory]
    [InlineData("stopped", "waiting")]
    [InlineData("read-only 1", "read-only")]
    public async Task Status_shows_a_given_server_that_is_listed_without_an_address(string server, string role)
    {
        string address = $"127.0.0.1:{FreePort.Take()}";
        using var unlisted = new MockServer(server);
        using var leader = new MockServer("leader 1", at: address, diag: $$"""
            {"findings": [], "servers": [{"id": 1, "address": "{{address}}"}, {"id": 2, "address": null}]}
            """);
        var run = await ToolRun.RunAsync($"{address},{unlisted.Address}", "status", "--all");
        Assert.Matches($"{address} +leader.* server 1\n{unlisted.Address} +{role}.* -\n", run.Text);
        Assert.DoesNotContain("shown", run.Error);
        Assert.Contains("server 2 is not shown", (await ToolRun.RunAsync(address, "status", "--all")).Error);
    }

    // The servers listen only on IPv4. Two addresses of one standalone server are no second ensemble.
    [Theory]
    [Trait("Length", "long")]
    [InlineData(6, "127.0.0.1 leader, 127.0.0.2 , 127.0.0.3 follower", "leader 9", "absent", "follower 9")]
    [InlineData(0, "127.0.0.1 standalone, 127.0.0.2 standalone", "standalone 9", "standalone 9")]
    [InlineData(1, "127.0.0.1 standalone, 127.0.0.2 standalone", "standalone 9", "standalone 5")]
    [InlineData(0, "silos.test standalone", "standalone 9")]
    public async Task Status_shows_each_server_of_a_name_once(int exitCode, string expected, params string[] servers)
    {
        int port = FreePort.Take();
        string[] addresses = [.. servers.Select(static (_, index) => $"127.0.0.{index + 1}")];
        var mocks = servers.Select((server, index) => new MockServer(server, at: $"{addresses[index]}:{port}")).ToList();
        try
        {
            var run = await ToolRun.RunWithNameAsync(
                "silos.test", ["::1", .. addresses], $"silos.test:{port}", "status", "-o", "json");
            Assert.True(run.ExitCode == exitCode, $"exit code {run.ExitCode} instead of {exitCode}: {run.Error}");
            var shown = JsonDocument.Parse(run.Text).RootElement.GetProperty("servers").EnumerateArray()
                .Select(static each => $"{each.GetProperty("server")} {each.GetProperty("role")}");
            Assert.Equal(expected, string.Join(", ", shown).Replace($":{port}", ""));
        }
        finally
        {
            mocks.ForEach(static mock => mock.Dispose());
        }
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Status_finds_all_servers_of_Apache_ZooKeeper_from_one()
    {
        int[] ports = [FreePort.Take(), FreePort.Take(), FreePort.Take()];
        string lines = string.Join('\n', ports.Select(static (port, index) =>
            $"server.{index + 1}=127.0.0.1:{FreePort.Take()}:{FreePort.Take()};127.0.0.1:{port}"));
        await using SiloProcess first = Launch(0), second = Launch(1), third = Launch(2);
        foreach (int port in ports)
            await Wait.UntilAsync(() => IsServingAsync(port), () => first.Output + second.Output + third.Output);

        var run = await ToolRun.RunAsync($"localhost:{ports[1]}", "status", "--all", "-o", "json");

        Assert.True(run.ExitCode == 0, run.Error);
        var servers = JsonDocument.Parse(run.Text).RootElement.GetProperty("servers").EnumerateArray().ToList();
        Assert.Equal([1, 2, 3], servers.Select(static server => server.GetProperty("id").GetInt32()).Order());
        Assert.Equal(
            ports.Select(static port => $"127.0.0.1:{port}"), servers.Select(static each => $"{each.GetProperty("server")}"));
        Assert.Equal(["follower", "follower", "leader"], servers.Select(static each => $"{each.GetProperty("role")}").Order());

        SiloProcess Launch(int index) => SiloProcess.Launch(new SiloOptions
        {
            Command = ApacheZooKeeper.Command,
            Arguments = ["--client-port", $"{ports[index]}", "--server-id", $"{index + 1}", "--ensemble", lines],
        });

        static async Task<bool> IsServingAsync(int port)
        {
            try
            {
                return (await FourLetterWord.AskAsync(new(IPAddress.Loopback, port), "srvr", Wait.Timeout)).Contains("Mode: ");
            }
            catch (Exception failure) when (failure is SocketException or IOException or ConnectionLostException)
            {
                return false;
            }
        }
    }

    /// <summary>Answers the words srvr and mntr as a server does of which a test says: ROLE ZXID VALUES. With a response
    /// to diag, it is a silo.</summary>
    private sealed class MockServer : IDisposable
    {
        private readonly TcpListener _listener;
        private readonly Dictionary<string, string> _answers;

        public MockServer(string description, string? diag = null, string at = "127.0.0.1:0")
        {
            _listener = new TcpListener(IPEndPoint.Parse(at));
            string[] parts = description.Split(' ');
            _answers = parts[0] switch
            {
                "forbidden" => new() { ["srvr"] = Forbidden, ["mntr"] = Forbidden },
                "stopped" => new() { ["srvr"] = "This ZooKeeper instance is not currently serving requests\n" },
                "absent" => [],
                _ => new()
                {
                    ["srvr"] = $"Zookeeper version: {(diag is null ? "3.8.0" : "3.9.5-coordination-0.2.0")}\n"
                        + "Latency min/avg/max: 0/0.5/7\nConnections: 3\n"
                        + $"Zxid: 0x{int.Parse(parts[1], CultureInfo.InvariantCulture) + (1L << 32):x}\n"
                        + $"Mode: {parts[0]}\nNode count: 5\n",
                    ["diag"] = diag ?? "",
                    ["mntr"] = string.Concat(parts[2..].Select(static value => $"zk_{value.Replace('=', '\t')}\n")),
                },
            };
            _listener.Start();
            Address = _listener.LocalEndpoint.ToString()!;
            if (parts[0] == "absent")
                _listener.Stop();
            else
                _ = ServeAsync();
        }

        public string Address { get; }

        public void Dispose() => _listener.Dispose();

        private async Task ServeAsync()
        {
            try
            {
                while (true)
                {
                    using var connection = await _listener.AcceptTcpClientAsync();
                    await using var stream = connection.GetStream();
                    byte[] word = new byte[4];
                    // The tool's probe of an address family sends nothing.
                    if (await stream.ReadAtLeastAsync(word, word.Length, throwOnEndOfStream: false) < word.Length)
                        continue;
                    string answer = _answers.GetValueOrDefault(
                        Encoding.ASCII.GetString(word), _answers.GetValueOrDefault("srvr", ""));
                    await stream.WriteAsync(Encoding.ASCII.GetBytes(answer));
                }
            }
            catch (Exception exception) when (exception is SocketException or ObjectDisposedException or IOException)
            {
                // The test is over.
            }
        }
    }
}
