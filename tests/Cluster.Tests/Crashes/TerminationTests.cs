using System.Diagnostics;
using Coordination.Cluster.Tests.Crashes.Load;

namespace Coordination.Cluster.Tests.Crashes;

/// <summary>SIGTERM under load.</summary>
[Trait("Length", "long")]
public sealed class TerminationTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(30);

    [Fact(Timeout = 240_000)]
    public async Task Terminated_server_stops_in_time_and_keeps_acknowledged_writes()
    {
        int seed = CrashSettings.Seed;
        output.WriteLine($"COORDINATION_CRASH_SEED={seed}");
        await using var server = await SiloProcess.StartAsync(
            new SiloOptions { NeedsNewProcess = true, TickTime = TimeSpan.FromSeconds(1) });
        var load = new WriteLoad(seed, TimeSpan.FromSeconds(20));
        await load.SetUpAsync(server.ClientEndPoint);
        for (int round = 0; round < 2; round++)
        {
            load.Start(server.ClientEndPoint);
            await Task.Delay(500);
            var stopping = Stopwatch.StartNew();
            int exitCode = await server.TerminateAsync(s_stopTimeout);
            var stopped = stopping.Elapsed;
            // Java exits with 143 after SIGTERM.
            if (SiloExecutable.StandIn is null)
                Assert.True(exitCode == 0, $"the server exited with {exitCode}:\n{server.Output}");
            await load.WaitForEndAsync();
            await server.StartAgainAsync();
            await load.Verification.VerifyAsync(server.ClientEndPoint);
            Assert.Empty(load.Errors);
            output.WriteLine(
                $"{stopped.TotalSeconds:0.00} s to stop; {load.Acknowledged} of {load.Sent} writes acknowledged");
        }

        await load.RunWithoutFaultsAsync(server.ClientEndPoint, TimeSpan.FromMilliseconds(200));
        await load.Verification.VerifyAsync(server.ClientEndPoint, again: true);
    }
}
