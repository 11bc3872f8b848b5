using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

/// <summary>Options, their sources, and the messages for invalid ones.</summary>
public sealed partial class OptionTests
{
    [Trait("Length", "long")]
    [SiloTheory(Timeout = 180_000)]
    [InlineData("unknown option --client-prot; did you mean --client-port? See docs/reference/options.md", "--client-prot", "2181")]
    [InlineData("--client-port is 65536, but", "--client-port=65536")]
    public async Task Invalid_option_stops_the_start_with_one_line(string expected, params string[] arguments)
    {
        using var directory = new TemporaryDirectory();
        string line = await SiloCommand.ExpectRejectionAsync(arguments, directory.Path);
        Assert.Contains(expected, line);
        Assert.Empty(Directory.EnumerateFileSystemEntries(directory.Path));
    }

    [Theory]
    [InlineData("unknown option nonsense. See docs/reference/options.md", "nonsense")]
    [InlineData("unknown option -client-port; did you mean --client-port?", "-client-port", "2181")]
    [InlineData("--tick-time has no value", "--tick-time")]
    [InlineData("--client-port has no value", "--client-port", "--data-dir", "data")]
    [InlineData("--data-dir and --database cannot be used together", "--data-dir", "data", "--database", "Host=127.0.0.1")]
    [InlineData("--four-letter-words contains xyzz, but must be a list of ruok, isro,", "--four-letter-words", "srvr,xyzz")]
    [InlineData("--memory-soft-limit is greater than --memory-hard-limit, which is 99", "--memory-soft-limit", "100", "--memory-hard-limit", "99")]
    [InlineData("--client-port is 0, but must be a number from 1 to 65535", "--client-port", "0")]
    [InlineData("--client-port is many, but", "--client-port", "many")]
    [InlineData("--http-port is -1, but", "--http-port", "-1")]
    [InlineData("--tick-time is 1.5, but", "--tick-time", "1.5")]
    [InlineData("--client-address is localhost, but must be an IP address", "--client-address", "localhost")]
    [InlineData("--jute-max-buffer is 99999999999, but", "--jute-max-buffer", "99999999999")]
    [InlineData("--min-session-timeout is greater than --max-session-timeout", "--min-session-timeout", "900000")]
    [InlineData("--http-port and --client-port are the same", "--client-port", "4444", "--http-port", "4444")]
    [InlineData("--silo-tls needs --tls-certificate with --tls-key, or --tls-key-store", "--silo-tls", "true")]
    [InlineData("--silo-tls needs --silo-tls-trust", "--silo-tls", "true", "--tls-key-store", "a.p12")]
    [InlineData("--silo-tls-trust needs --silo-tls true", "--silo-tls-trust", "a.pem")]
    [InlineData("the TLS file a.p12 does not exist", "--silo-tls", "true", "--tls-key-store", "a.p12", "--silo-tls-trust", "a.pem")]
    [InlineData("must be a DNS name", "--silo-tls", "true", "--tls-key-store", "a.p12", "--silo-tls-trust", "a.pem", "--cluster", "a b")]
    public void Invalid_option_is_explained(string expected, params string[] arguments) =>
        Assert.Contains(expected, RejectedOptions.MessageFor(arguments));

    [SiloTheory(Timeout = 180_000)]
    [InlineData("--client-port", "--http-port")]
    [InlineData("--http-port", "--client-port")]
    public async Task Port_in_use_stops_the_start_with_one_line(string option, string other)
    {
        using var directory = new TemporaryDirectory();
        int port = FreePort.Take();
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        string line = await SiloCommand.ExpectRejectionAsync([option, $"{port}", other, $"{FreePort.Take()}"], directory.Path);
        Assert.Equal($"coordination: {option} {port}: 127.0.0.1:{port} is in use", line);
        Assert.Empty(Directory.EnumerateFileSystemEntries(directory.Path));
    }

    [Trait("Length", "long")]
    [SiloFact(Timeout = 180_000)]
    public async Task Default_port_in_use_is_replaced()
    {
        // Started together, so that they compete for the ports.
        await using var first = SiloProcess.Launch(new SiloOptions { UsesDefaultPorts = true });
        await using var second = SiloProcess.Launch(new SiloOptions { UsesDefaultPorts = true });
        await using var third = SiloProcess.Launch(new SiloOptions { UsesDefaultPorts = true });
        var ports = new HashSet<string>();
        foreach (var silo in (SiloProcess[])[first, second, third])
        {
            await silo.ExpectOutputAsync("  Orleans  ");
            Assert.All(PortShape().Matches(silo.Output), match => Assert.True(ports.Add(match.Value), $"{match} is used twice"));
        }
        Assert.Equal(6, ports.Count);
    }

    [Trait("Length", "long")]
    [SiloTheory(Timeout = 180_000)]
    [InlineData("http-port")]
    [InlineData("gateway-port")]
    public async Task Configured_port_in_use_is_not_replaced(string option)
    {
        using var directory = new TemporaryDirectory();
        int port = FreePort.Take();
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        string expected = $"coordination: --{option} {port}: 127.0.0.1:{port} is in use\n";
        await using (var command = SiloCommand.Start(["--client-port", $"{FreePort.Take()}"], directory.Path, new Dictionary<string, string>
        {
            [$"COORDINATION_{option.Replace('-', '_').ToUpperInvariant()}"] = $"{port}",
        }))
            Assert.Equal((1, "", expected), await command.WaitAsync());
        await File.WriteAllTextAsync(directory.Combine("appsettings.json"), $$"""{ "{{option}}": {{port}} }""");
        await using (var command = SiloCommand.Start(["--client-port", $"{FreePort.Take()}"], directory.Path))
            Assert.Equal((1, "", expected), await command.WaitAsync());
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Foreign_address_stops_the_start_with_one_line()
    {
        using var directory = new TemporaryDirectory();
        // An address that RFC 5737 reserves for documentation.
        string line = await SiloCommand.ExpectRejectionAsync(
            ["--client-address", "192.0.2.1", "--client-port", $"{FreePort.Take()}", "--http-port", "0"], directory.Path);
        Assert.Equal("coordination: --client-address 192.0.2.1: this machine has no such address", line);
        Assert.Empty(Directory.EnumerateFileSystemEntries(directory.Path));
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Unexpected_error_stops_the_start_with_one_line()
    {
        using var directory = new TemporaryDirectory();
        await File.WriteAllTextAsync(
            directory.Combine("appsettings.json"), """{ "Logging": { "LogLevel": { "Default": "nonsense" } } }""");
        await using var command = SiloCommand.Start(
            ["--client-port", $"{FreePort.Take()}", "--http-port", "0"], directory.Path);
        var (exitCode, _, error) = await command.WaitAsync();
        Assert.Equal(1, exitCode);
        string line = Assert.Single(error.TrimEnd('\n').Split('\n'));
        Assert.StartsWith("coordination: unexpected error: ", line);
        Assert.Contains("nonsense", line);
    }

    [Trait("Length", "long")]
    [SiloFact(Timeout = 180_000)]
    public async Task Options_can_be_set_in_the_environment()
    {
        using var directory = new TemporaryDirectory();
        var server = TakeEndPoint();
        await using var command = SiloCommand.Start([], directory.Path, new Dictionary<string, string>
        {
            ["COORDINATION_CLIENT_PORT"] = PortOf(server),
            ["COORDINATION_HTTP_PORT"] = "0",
            ["COORDINATION_DATA_DIR"] = "here",
            ["COORDINATION_TICK_TIME"] = "300",
            ["COORDINATION_NO_FOUNDING"] = "",
            ["COORDINATION_FUZZ_SEED"] = "what is not its own is let be",
        });
        Assert.Equal(TimeSpan.FromMilliseconds(600), await ReadLeastTimeoutAsync(server));
        Assert.True(File.Exists(Path.Combine(directory.Path, "here", "log.db")));
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Options_can_be_set_in_appsettings()
    {
        using var directory = new TemporaryDirectory();
        var server = TakeEndPoint();
        await File.WriteAllTextAsync(
            directory.Combine("appsettings.json"),
            $$"""{ "client-port": {{PortOf(server)}}, "http-port": 0, "data-dir": "kept", "tick-time": 350 }""");
        await using var command = SiloCommand.Start([], directory.Path);
        Assert.Equal(TimeSpan.FromMilliseconds(700), await ReadLeastTimeoutAsync(server));
        Assert.True(File.Exists(Path.Combine(directory.Path, "kept", "log.db")));
    }

    [Trait("Length", "long")]
    [SiloFact(Timeout = 180_000)]
    public async Task Command_line_overrides_environment_which_overrides_file()
    {
        using var directory = new TemporaryDirectory();
        var server = TakeEndPoint();
        await File.WriteAllTextAsync(
            directory.Combine("appsettings.json"),
            """{ "client-port": 1, "tick-time": 100, "min-session-timeout": 100, "max-session-timeout": 123456 }""");
        await using var command = SiloCommand.Start(
            ["--client-port", PortOf(server), "--http-port=0", "--data-dir", "data", "--tick-time=400"],
            directory.Path,
            new Dictionary<string, string>
            {
                ["COORDINATION_CLIENT_PORT"] = "2",
                ["COORDINATION_TICK_TIME"] = "200",
                ["COORDINATION_MIN_SESSION_TIMEOUT"] = "777",
            });
        Assert.Equal(TimeSpan.FromMilliseconds(777), await ReadLeastTimeoutAsync(server));
        await using var client = await RawZooKeeperClient.ConnectAsync(
            server, new ConnectParameters { SessionTimeout = TimeSpan.FromDays(1) });
        Assert.Equal(TimeSpan.FromMilliseconds(123_456), client.SessionTimeout);
        await client.CloseSessionAsync();
    }

    [Trait("Length", "long")]
    [SiloFact(Timeout = 180_000)]
    public async Task Invalid_json_stops_the_start_with_one_line()
    {
        using var directory = new TemporaryDirectory();
        await File.WriteAllTextAsync(directory.Combine("appsettings.json"), "{\n  client-port: 2182\n}");
        string line = await SiloCommand.ExpectRejectionAsync([], directory.Path);
        Assert.Contains($"cannot read {directory.Combine("appsettings.json")}: line 2, byte 3: 'c' is an invalid start", line);
    }

    [Trait("Length", "long")]
    [SiloTheory(Timeout = 180_000)]
    [InlineData("unknown option client-prot; did you mean client-port?", """ "client-prot": 5 """)]
    [InlineData("unknown option no-such-thing", """ "no-such-thing": {} """)]
    [InlineData("unknown option databse; did you mean database?", """ "databse": "Host=127.0.0.1" """)]
    [InlineData("client-port must be a single value", """ "client-port": [2181] """)]
    public async Task Invalid_setting_stops_the_start_with_one_line(string expected, string setting)
    {
        using var directory = new TemporaryDirectory();
        await File.WriteAllTextAsync(directory.Combine("appsettings.json"), $$"""{ "Logging": {}, "urls": "", {{setting}} }""");
        string line = await SiloCommand.ExpectRejectionAsync([], directory.Path);
        Assert.Contains($"{directory.Combine("appsettings.json")}: {expected}", line);
    }

    [Trait("Length", "long")]
    [SiloTheory(Timeout = 180_000)]
    [InlineData("--help", "usage: Coordination.Silo [--OPTION VALUE | --OPTION=VALUE]...")]
    [InlineData("-h", "--client-port 2181")]
    [InlineData("--version", "coordination 3.9.5-coordination-")]
    public async Task Help_and_version_are_printed_without_a_start(string argument, string expected)
    {
        using var directory = new TemporaryDirectory();
        await using var command = SiloCommand.Start([argument], directory.Path);
        var (exitCode, output, error) = await command.WaitAsync();
        Assert.Equal(0, exitCode);
        Assert.Contains(expected, output);
        Assert.Equal("", error);
        Assert.Empty(Directory.EnumerateFileSystemEntries(directory.Path));
    }

    [Trait("Length", "long")]
    [SiloFact(Timeout = 180_000)]
    public async Task First_lines_show_ports_data_and_how_to_connect()
    {
        int httpPort = FreePort.Take();
        await using var silo = await SiloProcess.StartAsync(new SiloOptions
        {
            Arguments = ["--http-port", httpPort.ToString(CultureInfo.InvariantCulture)],
        });
        await silo.ExpectOutputAsync("zkCli.sh");
        string[] lines = LinesWithoutLog(silo);
        Assert.Contains("ZooKeeper protocol", lines[0]);
        Assert.Contains(silo.HostAndPort, lines[0]);
        Assert.Contains(silo.DataDirectory, lines[1]);
        Assert.Contains($"http://127.0.0.1:{httpPort}/healthz/ready", lines[2]);
        Assert.Contains("/metrics", lines[2]);
        Assert.Contains($"coordination console-link --servers {silo.HostAndPort}", lines[3]);
        Assert.Contains("connect", lines[4]);
        Assert.Contains($"zkCli.sh -server {silo.HostAndPort}", lines[4]);
    }

    [Trait("Length", "long")]
    [SiloTheory(Timeout = 180_000)]
    [InlineData("127.0.0.1")]
    [InlineData("silo1.example.org", "--advertised-client-address", "silo1.example.org")]
    public async Task First_lines_show_an_address_that_accepts_connections(string host, params string[] arguments)
    {
        await using var silo = await SiloProcess.StartAsync(new SiloOptions
        {
            Arguments = ["--client-address", "0.0.0.0", "--memory-soft-limit", "1", .. arguments],
        });
        await silo.ExpectOutputAsync("above the soft limit");
        await silo.ExpectOutputAsync($"zkCli.sh -server {host}:{silo.ClientEndPoint.Port} ");
        string[] lines = LinesWithoutLog(silo);
        Assert.Contains($"on 0.0.0.0:{silo.ClientEndPoint.Port}", lines[0]);
        Assert.Contains($"zkCli.sh -server {host}:{silo.ClientEndPoint.Port} ", lines[2]);
        // As in srvr, the root counts twice.
        Assert.Contains("(6 znodes, ", lines[1]);
    }

    [Trait("Length", "long")]
    [SiloFact(Timeout = 180_000)]
    public async Task Http_port_0_disables_HTTP()
    {
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Arguments = ["--http-port", "0"] });
        await silo.ExpectOutputAsync("zkCli.sh");
        Assert.DoesNotContain("http:", silo.Output);
        Assert.DoesNotContain("health", silo.Output);
        Assert.Empty(silo.StandardError);
    }

    [GeneratedRegex(@"(?<=(http://|clients )127\.0\.0\.1:)\d+")]
    private static partial Regex PortShape();

    // Log messages, which start with the year, may be among the first lines.
    private static string[] LinesWithoutLog(SiloProcess silo) =>
        [.. silo.Output.Split('\n').Where(static line => !line.StartsWith("20", StringComparison.Ordinal))];

    private static IPEndPoint TakeEndPoint() => new(IPAddress.Loopback, FreePort.Take());

    private static string PortOf(IPEndPoint server) => server.Port.ToString(CultureInfo.InvariantCulture);

    private static async Task<TimeSpan> ReadLeastTimeoutAsync(IPEndPoint server)
    {
        await using var client = await Admission.WaitAsync(
            server, new ConnectParameters { SessionTimeout = TimeSpan.FromMilliseconds(1) });
        return client.SessionTimeout;
    }
}
