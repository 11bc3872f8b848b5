using System.Diagnostics;
using Coordination.Cluster.Tests.Load;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>A full disk and failing flushes: the server may stop, but must not acknowledge a write that it can lose.</summary>
[Trait("Length", "long")]
public sealed class FailingDiskTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(20);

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
        using var faults = new FaultInjection();
        await using var cluster = await StandaloneCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Environment = _ => faults.Environment });
        var server = cluster.Silos[0];
        Assert.True(faults.IsLoaded, "the server runs without the faults between it and its log");
        await using var load = await WriteLoad.StartAsync(cluster, new() { ClientsPerSilo = 6, SessionTimeout = s_timeout });

        var probe = new DiskProbe(server.ClientEndPoint, s_timeout);
        await probe.OpenSessionAsync();
        begin(faults);
        long failing = Stopwatch.GetTimestamp();
        await probe.TryAsync(TimeSpan.FromSeconds(1), () => faults.Hits > 0);
        Assert.True(faults.Hits > 0, "the log was not touched while its disk failed");
        output.WriteLine($"{faults.Hits} calls failed; {probe.Acknowledged.Count} of {probe.Tried} new writes were acknowledged");
        if (!acknowledgesAgain)
        {
            Assert.DoesNotContain(load.Clients, client => client.HasWrittenSince(failing));
            Assert.Empty(probe.Acknowledged);
        }

        faults.Heal();
        await RestoreServiceAsync(server);
        // The probe first, because its sessions are not kept alive.
        await probe.VerifyAsync();
        await load.WaitUntilAllWriteAsync();

        // After a restart, the server reads its state from the log, which must match what it served before.
        await server.KillAsync();
        await server.StartAgainAsync();
        output.WriteLine(await load.VerifyAsync());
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
        // The server has to stop in an orderly way.
        Assert.True(server.ExitCode is > 0 and < 128, $"it exited with {server.ExitCode}:\n{server.Output}");
        await server.StartAgainAsync();
    }
}
