using System.Diagnostics;
using Coordination.Cluster.Tests.Crashes.Load;

namespace Coordination.Cluster.Tests.Crashes;

/// <summary>A server that is killed under load keeps all acknowledged writes.</summary>
[Trait("Length", "long")]
public sealed class KillTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_tick = TimeSpan.FromSeconds(1);

    // Sessions must survive a restart of the server, and the test waits until the abandoned ones expire.
    private static readonly TimeSpan s_sessionTimeout = 10 * s_tick;

    // Tolerance for a busy machine.
    private static readonly TimeSpan s_tolerance = TimeSpan.FromSeconds(10);

    // Two minutes, and ten seconds for each kill.
    private static readonly TimeSpan s_testTimeout = TimeSpan.FromSeconds(120 + (10 * CrashSettings.Kills));

    [Fact]
    public async Task Acknowledged_writes_survive_kills() => await KillRepeatedlyAsync().WaitAsync(s_testTimeout);

    private async Task KillRepeatedlyAsync()
    {
        int seed = CrashSettings.Seed;
        output.WriteLine($"COORDINATION_CRASH_SEED={seed} COORDINATION_CRASH_KILLS={CrashSettings.Kills}");
        var random = new Random(seed);
        await using var server = await SiloProcess.StartAsync(new SiloOptions { TickTime = s_tick });
        var load = new WriteLoad(seed, s_sessionTimeout);
        await load.SetUpAsync(server.ClientEndPoint);
        long lastAbandoned = 0;
        for (int kill = 1; kill <= CrashSettings.Kills; kill++)
        {
            load.Start(server.ClientEndPoint);
            await Task.Delay(random.Next(20, 700));
            await server.KillAsync();
            await load.WaitForEndAsync();
            while (random.Next(3) == 0)
            {
                server.LaunchAgain();
                await Task.Delay(random.Next(50, 1000));
                await server.KillAsync();
            }

            await server.StartAgainAsync();
            await load.Verification.VerifyAsync(server.ClientEndPoint);
            Assert.Empty(load.Errors);
            output.WriteLine($"kill {kill}: {load.Acknowledged} of {load.Sent} writes acknowledged so far");
            load.AbandonSessions(random);
            lastAbandoned = Stopwatch.GetTimestamp();
        }

        await load.RunWithoutFaultsAsync(server.ClientEndPoint, TimeSpan.FromMilliseconds(300));
        await load.Verification.VerifyAsync(server.ClientEndPoint, again: true);
        Assert.True(load.Acknowledged > 0, "no write was ever acknowledged");
        await WaitForExpirationAsync(server, load, lastAbandoned);

        // Sessions that were attached again after each kill still have all their ephemerals.
        await load.Verification.VerifyAsync(server.ClientEndPoint);
        await load.RunWithoutFaultsAsync(server.ClientEndPoint, TimeSpan.FromMilliseconds(100));
    }

    private async Task WaitForExpirationAsync(SiloProcess server, WriteLoad load, long lastAbandoned)
    {
        await using var sessions = await AttachedSessions.AttachAsync(server.ClientEndPoint, load.Writers);
        await using var client = await RawZooKeeperClient.ConnectAsync(server.ClientEndPoint);
        client.KeepAlive(s_tick);
        // Each start of the server restarts the timeouts.
        var limit = s_sessionTimeout + s_tick + s_tolerance;
        while (true)
        {
            var elapsed = Stopwatch.GetElapsedTime(lastAbandoned);
            var owners = await Verification.OwnersOfEphemeralsAsync(client);
            long[] open = [.. load.AbandonedSessions.Where(owners.Contains)];
            if (open.Length == 0)
            {
                output.WriteLine(
                    $"{load.AbandonedSessions.Count} abandoned sessions had expired {elapsed.TotalSeconds:0.0} s after the last");
                return;
            }

            Assert.True(
                elapsed < limit,
                $"{open.Length} abandoned sessions have ephemerals {elapsed.TotalSeconds:0.0} s after the last");
            await Task.Delay(50);
        }
    }
}
