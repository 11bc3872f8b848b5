using System.Diagnostics;
using Coordination.Cluster.Tests.Crashes.Load;

namespace Coordination.Cluster.Tests.Crashes;

/// <summary>A full disk and failing flushes: the server may stop, but must not acknowledge a write that it can lose.</summary>
[Trait("Length", "long")]
public sealed class FailingDiskTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_tick = TimeSpan.FromSeconds(1);

    [Fact(Timeout = 240_000)]
    public Task Full_disk_acknowledges_and_loses_no_write() => FailAsync(faults => faults.FillDisk());

    [Fact(Timeout = 240_000)]
    public Task Failing_flush_acknowledges_and_loses_no_write() => FailAsync(faults => faults.FailFlushes());

    // After a failed flush, the kernel may have dropped the data, and the next flush succeeds without it. The server has to write
    // the data again.
    [Fact(Timeout = 240_000)]
    public Task Single_failed_flush_loses_no_write() =>
        FailAsync(faults => faults.FailFlushes(count: 1), acknowledgesAgain: true);

    private async Task FailAsync(Action<FaultInjection> begin, bool acknowledgesAgain = false)
    {
        int seed = CrashSettings.Seed;
        output.WriteLine($"COORDINATION_CRASH_SEED={seed}");
        using var faults = await FaultInjection.CompileAsync();
        await using var server = await SiloProcess.StartAsync(
            new SiloOptions { TickTime = s_tick, Environment = faults.Environment });
        Assert.True(faults.IsLoaded, "the server runs without the faults between it and its log");
        var load = new WriteLoad(seed, 20 * s_tick);
        await load.SetUpAsync(server.ClientEndPoint);
        load.Start(server.ClientEndPoint);
        await Task.Delay(300);

        var probe = new DiskProbe(server.ClientEndPoint, 20 * s_tick);
        await probe.OpenSessionAsync();
        begin(faults);
        long failing = Stopwatch.GetTimestamp();
        await probe.TryAsync(TimeSpan.FromSeconds(1), () => faults.Hits > 0);
        await load.StopAsync(timeout: TimeSpan.FromSeconds(2));
        var promised = load.AcknowledgedOfSentSince(failing);
        Assert.True(faults.Hits > 0, "the log was not touched while its disk failed");
        output.WriteLine(
            $"{faults.Hits} calls failed; {load.Acknowledged} of {load.Sent} writes were acknowledged; "
            + $"{probe.Acknowledged.Count} of {probe.Tried} that were tried meanwhile; errors: "
            + string.Join(", ", load.Errors.Take(3)));
        if (!acknowledgesAgain)
        {
            Assert.True(
                promised.Count == 0,
                $"{promised.Count} acknowledgements of what cannot be in the log: {promised.FirstOrDefault()}, ...");
            Assert.Empty(probe.Acknowledged);
        }

        faults.Heal();
        var away = Stopwatch.StartNew();
        await RestoreServiceAsync(server);
        output.WriteLine($"it serves again {away.Elapsed.TotalSeconds:0.0} s after the end of the faults");
        // The probe first, because its sessions are not kept alive.
        await probe.VerifyAsync();
        await load.Verification.VerifyAsync(server.ClientEndPoint);
        await load.RunWithoutFaultsAsync(server.ClientEndPoint, TimeSpan.FromMilliseconds(300));

        // After a restart, the server reads its state from the log, which must match what it served before.
        await server.KillAsync();
        await server.StartAgainAsync();
        await load.Verification.VerifyAsync(server.ClientEndPoint, again: true);
        await load.RunWithoutFaultsAsync(server.ClientEndPoint, TimeSpan.FromMilliseconds(100));
    }

    /// <summary>Starts the server again if it has stopped, or waits until it is ready.</summary>
    private async Task RestoreServiceAsync(SiloProcess server)
    {
        try
        {
            if (!server.HasExited)
                await server.WaitUntilReadyAsync();
        }
        catch (InvalidOperationException) when (server.HasExited)
        {
            // The server has just stopped.
        }

        if (!server.HasExited)
        {
            output.WriteLine("the server served on");
            return;
        }

        output.WriteLine($"the server stopped with {server.ExitCode}:\n{server.StandardError}");
        // The server has to stop in an orderly way. ZooKeeper stops with 0 when its log fails.
        if (SiloExecutable.StandIn is null)
            Assert.True(server.ExitCode is > 0 and < 128, $"it exited with {server.ExitCode}:\n{server.Output}");
        await server.StartAgainAsync();
    }
}
