using System.Diagnostics;
using System.Net;
using Coordination.Client;
using Coordination.Compatibility.Recorder;

// Records the operated and large data with the silo, the tool and the libraries of this clone. Argument: the output folder.
string output = Directory.CreateDirectory(args[0]).FullName;
await RecordDatabaseAsync();
await RecordEnsembleAsync();
await RecordStandaloneAsync();

async Task RecordDatabaseAsync()
{
    await using var database = await PostgresServer.StartAsync();
    string[] store = ["--database", database.ConnectionString, "--forward-writes", "true"];
    int gateway = FreePort.Take();
    await using var first = await SiloProcess.StartAsync(OptionsOf(store, gateway));
    await using var second = await SiloProcess.StartAsync(OptionsOf(store, FreePort.Take()));
    await using (var client = await ConnectAsync(first))
    {
        // A term begins after a write.
        await Wait.UntilAsync(async () =>
        {
            await client.SetDataAsync("/", "");
            return first.Output.Contains("Forwarding writes") && second.Output.Contains("Forwarding writes");
        });
    }

    await FillAsync(first, gateway, "operated-database");
    await Task.WhenAll(first.KillAsync(), second.KillAsync());
    await RunAsync(
        $"pg_dump -h 127.0.0.1 -p {database.Port} -U coordination --no-owner --schema coordination postgres "
        + @"| grep -avE '^\\(un)?restrict ' | gzip -9n > operated-database.sql.gz");
}

async Task RecordEnsembleAsync()
{
    using var folder = new TemporaryDirectory();
    int gateway = FreePort.Take();
    var options = OptionsOf(["--ensemble", "1=127.0.0.1:24874", "--server-id", "1", "--no-founding", "false"], gateway);
    await using var silo = await SiloProcess.StartAsync(options with { DataDirectory = folder.Path });
    await FillAsync(silo, gateway, "operated-ensemble");
    await silo.KillAsync();
    await RunAsync($"tar c -C '{folder.Path}' . | gzip -9n > operated-ensemble.tgz");
}

async Task RecordStandaloneAsync()
{
    using var folder = new TemporaryDirectory();
    await using var silo = await SiloProcess.StartAsync(new SiloOptions { DataDirectory = folder.Path });
    await using (var client = await ConnectAsync(silo))
    {
        await LargeValues.RaiseLevelAsync(client, silo);
        // Rows get digests only after the checkpoint has the level. That is written a second after the last write.
        await Task.Delay(TimeSpan.FromSeconds(10));
        await LargeValues.RecordAsync(client);
    }

    await RunFillScriptAsync(silo, "large-folder");
    await silo.KillAsync();
    await RunAsync($"tar c -C '{folder.Path}' . | gzip -9n > large-folder.tgz");
}

async Task FillAsync(SiloProcess silo, int gateway, string name)
{
    await using (var client = await ConnectAsync(silo))
    {
        await Jobs.RecordAsync(client);
        await Orders.RecordAsync(client);
        await Invoices.RecordAsync(client);
        await LargeValues.RecordAsync(client);
    }

    await Subscribers.RecordAsync(new IPEndPoint(IPAddress.Loopback, gateway));
    await RestrictAsync(silo, "127.0.0.7", "--block");
    await RestrictAsync(silo, "sasl:billing", "--rate", "100");
    await RunFillScriptAsync(silo, name);
}

async Task RunFillScriptAsync(SiloProcess silo, string name)
{
    string script = Path.Combine(RepositoryRoot.Path, "tests/Compatibility.Tests/Released/fill.py");
    // Debian installs kazoo for this Python.
    await RunAsync($"/usr/bin/python3 '{script}' {silo.HostAndPort} {name}.json && gzip -9nf {name}.json");
}

Task RunAsync(string script) => ClientProgram.RunAsync(
    new ProcessStartInfo("bash", ["-o", "pipefail", "-c", script]) { WorkingDirectory = output }, "bash", Wait.Timeout);

static async Task RestrictAsync(SiloProcess silo, params string[] arguments)
{
    var run = await ToolRun.RunAsync(silo.HostAndPort, ["restrict", .. arguments, "--for", "24h"]);
    if (run.ExitCode != 0)
        throw new InvalidOperationException(run.Error);
}

static Task<CoordinationClient> ConnectAsync(SiloProcess silo) => Wait.ForAsync(CoordinationClient.ConnectAsync(
    new CoordinationClientOptions { ConnectionString = silo.HostAndPort, SessionTimeout = TimeSpan.FromSeconds(40) }));

// No container may be removed between the reading of the contents and the kill.
static SiloOptions OptionsOf(string[] store, int gateway) => new()
{
    NeedsNewProcess = true,
    Arguments =
    [
        .. store, "--silo-address", "127.0.0.1", "--silo-port", $"{FreePort.Take()}", "--gateway-port", $"{gateway}",
        "--max-session-timeout", $"{Subscribers.SessionMilliseconds}", "--container-check-interval", "3600000",
    ],
};
