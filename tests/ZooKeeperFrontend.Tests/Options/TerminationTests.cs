using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

/// <summary>The time that the silo takes to stop after SIGTERM.</summary>
[Trait("Length", "long")]
public sealed class TerminationTests
{
    private static readonly TimeSpan s_maxDuration = TimeSpan.FromSeconds(3);

    [SiloFact(Timeout = 180_000)]
    public Task Termination_does_not_wait_for_idle_clients() => Timing.RepeatOnceAsync(async () =>
    {
        await using var silo = await StartCompletelyAsync();
        var clients = await Task.WhenAll(
            Enumerable.Range(0, 20).Select(_ => RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint)));
        foreach (var client in clients)
            await client.ExistsAsync("/", watch: true);
        var duration = await TerminateAsync(silo);
        Assert.Contains("Shutting down; closing 20 client connections", silo.Output);
        foreach (var client in clients)
        {
            await client.Ended.WaitAsync(RunningSilo.Soon);
            await client.DisposeAsync();
        }
        Timing.ExpectAtMost(duration, s_maxDuration);
    });

    [SiloFact(Timeout = 180_000)]
    public Task Termination_does_not_wait_for_silent_connections() => Timing.RepeatOnceAsync(async () =>
    {
        await using var silo = await StartCompletelyAsync();
        using var silent = await WireConnection.OpenAsync(silo.ClientEndPoint);
        using var beginning = await WireConnection.OpenAsync(silo.ClientEndPoint);
        await beginning.SendAsync(Frames.Connect()[..10]);
        // The silo accepts connections in their order.
        await FourLetterWord.AskAsync(silo.ClientEndPoint, "srvr", RunningSilo.Soon);
        Timing.ExpectAtMost(await TerminateAsync(silo), s_maxDuration);
    });

    [SiloFact(Timeout = 180_000)]
    public Task Termination_waits_briefly_for_clients_that_do_not_read() => Timing.RepeatOnceAsync(async () =>
    {
        await using var silo = await StartCompletelyAsync();
        await using (var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint))
        {
            await client.CreateAsync("/large", new byte[500_000]);
            await client.CloseSessionAsync();
        }

        using var deaf = await WireConnection.OpenAsync(silo.ClientEndPoint);
        await deaf.SendAsync(Frames.Connect());
        byte[] reads = [.. Enumerable.Range(1, 1000).SelectMany(static xid => Frames.GetData(xid, "/large"))];
        await deaf.SendRepeatedlyAsync(reads, reads.Length, TimeSpan.FromSeconds(1));
        // The silo waits some time for the client.
        Timing.ExpectAtMost(await TerminateAsync(silo), TimeSpan.FromSeconds(8));
    });

    [SiloFact(Timeout = 180_000)]
    public Task Termination_under_load_keeps_acknowledged_writes() => Timing.RepeatOnceAsync(async () =>
    {
        await using var silo = await StartCompletelyAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await client.CreateAsync("/busy", null);
        int acknowledged = 0;
        var writing = Task.WhenAll(Enumerable.Range(0, 50).Select(async _ =>
        {
            try
            {
                while ((await client.CreateAsync("/busy/n-", null, CreateMode.PersistentSequential)).IsOk)
                    Interlocked.Increment(ref acknowledged);
            }
            catch (ConnectionLostException)
            {
                // The silo has stopped.
            }
        }));
        await Wait.UntilAsync(() => Volatile.Read(ref acknowledged) >= 1000);
        var duration = await TerminateAsync(silo);
        await writing.WaitAsync(RunningSilo.Soon);

        await silo.StartAgainAsync();
        await using var again = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        int found = (await again.ExistsAsync("/busy")).Value.NumChildren;
        Assert.True(found >= acknowledged, $"{acknowledged} were acknowledged, {found} are there");
        await again.CloseSessionAsync();
        Timing.ExpectAtMost(duration, s_maxDuration);
    });

    [SiloFact(Timeout = 180_000)]
    public async Task Termination_works_before_the_silo_has_started()
    {
        // A database that accepts the connection but does not respond keeps the silo from starting.
        using var database = new TcpListener(IPAddress.Loopback, 0);
        database.Start();
        await using var command = SiloCommand.Start(
            [
                "--client-port", $"{FreePort.Take()}", "--http-port", "0",
                "--silo-port", $"{FreePort.Take()}", "--gateway-port", $"{FreePort.Take()}",
                "--database", $"Host=127.0.0.1;Port={((IPEndPoint)database.LocalEndpoint).Port};Username=nobody;Timeout=300",
            ]);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using var connection = await database.AcceptTcpClientAsync(timeout.Token);
        // Npgsql has sent its first request, so it would have loaded the Kerberos library, which can block the exit.
        await connection.GetStream().ReadExactlyAsync(new byte[4], timeout.Token);
        Assert.DoesNotContain("libgssapi", await File.ReadAllTextAsync($"/proc/{command.ProcessId}/maps", timeout.Token));
        command.Terminate();
        var (exitCode, output, error) = await command.WaitAsync();
        Assert.Equal("", error);
        Assert.Equal("", output);
        Assert.Equal(0, exitCode);
    }

    [SiloFact(Timeout = 360_000)]
    public async Task Termination_while_Orleans_starts_logs_no_error()
    {
        for (int milliseconds = 0; milliseconds < 500; milliseconds += 50)
        {
            await using var silo = await SiloProcess.StartAsync(new SiloOptions { NeedsNewProcess = true });
            await Task.Delay(milliseconds);
            int exitCode = await silo.TerminateAsync(RunningSilo.Soon);
            Assert.True(exitCode == 0, $"the exit code after {milliseconds} ms is {exitCode}:\n{silo.Output}");
            Assert.DoesNotContain(" fail: ", silo.Output);
        }
    }

    // Otherwise the measured time would include the rest of the start.
    private static async Task<SiloProcess> StartCompletelyAsync()
    {
        var silo = await SiloProcess.StartAsync(new SiloOptions { NeedsNewProcess = true });
        await silo.ExpectOutputAsync("Started version");
        return silo;
    }

    private static async Task<TimeSpan> TerminateAsync(SiloProcess silo)
    {
        var stopping = Stopwatch.StartNew();
        int exitCode = await silo.TerminateAsync(RunningSilo.Soon);
        var duration = stopping.Elapsed;
        Assert.True(exitCode == 0, $"the exit code is {exitCode}:\n{silo.Output}");
        Assert.Empty(silo.StandardError);
        Assert.Contains("Stopped with exit code 0", silo.Output);
        return duration;
    }
}
