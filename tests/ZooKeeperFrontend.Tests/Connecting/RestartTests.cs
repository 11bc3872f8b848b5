using System.Diagnostics;

namespace Coordination.ZooKeeperFrontend.Tests.Connecting;

/// <summary>Sessions after a restart of the silo.</summary>
[Trait("Length", "long")]
public sealed class RestartTests
{
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(2);

    [Theory(Timeout = 180_000)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Session_has_its_full_timeout_after_restart(bool isKilled)
    {
        await ShortSessions.RunAsync(s_timeout, () => RestartAsync(isKilled));
    }

    [Fact(Timeout = 180_000)]
    public async Task Zxids_and_session_ids_continue_after_restart()
    {
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { TickTime = s_tick });
        var ids = new HashSet<long>();
        long last = 0;
        for (int run = 0; run < 2; run++)
        {
            await using var client = await RawZooKeeperClient.ConnectAsync(
                silo.ClientEndPoint, new ConnectParameters { LastZxidSeen = last });
            Assert.True(ids.Add(client.SessionId));
            long zxid = (await client.Create2Async($"/run-{run}", null)).Value.Stat.Czxid;
            Assert.True(zxid > last, $"zxid 0x{zxid:x} after 0x{last:x}");
            last = zxid;
            client.Disconnect();
            await silo.KillAsync();
            if (run == 0)
                await silo.StartAgainAsync();
        }
    }

    private static async Task RestartAsync(bool isKilled)
    {
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { TickTime = s_tick });
        await using var kept = await ConnectAsync(silo);
        await using var forgotten = await ConnectAsync(silo);
        await kept.CreateAsync("/kept", [1], CreateMode.Ephemeral);
        await forgotten.CreateAsync("/forgotten", [2], CreateMode.Ephemeral);
        if (isKilled)
            await silo.KillAsync();
        else
            await silo.TerminateAsync(RunningSilo.Soon);

        // Longer than the timeout, which does not run while the silo is stopped.
        await Task.Delay(s_timeout + s_tick);
        long launched = MachineWatch.Begin();
        silo.LaunchAgain();
        await using var again = await ReconnectAsync(silo, kept);
        long ready = Stopwatch.GetTimestamp();
        again.KeepAlive(s_tick);
        Assert.Equal(kept.SessionId, (await again.ExistsAsync("/kept")).Value.EphemeralOwner);
        bool isThere = (await again.ExistsAsync("/forgotten", watch: true)).IsOk;
        if (!isThere && Stopwatch.GetElapsedTime(launched) >= s_timeout)
            Timing.ThrowIfStalled(s_timeout, launched);
        Assert.True(isThere, "a session ended at the start");
        Assert.Equal(WatchEventType.NodeDeleted, (await again.NextNotificationAsync(RunningSilo.Soon)).Type);
        var sinceLaunch = Stopwatch.GetElapsedTime(launched);
        var sinceReady = Stopwatch.GetElapsedTime(ready);
        Assert.True(sinceLaunch >= s_timeout, $"gone {sinceLaunch.TotalSeconds:0.0} s after the start");
        Assert.True((await again.ExistsAsync("/kept")).IsOk);
        await again.CloseSessionAsync();
        Assert.False(silo.HasExited, silo.Output);
        Timing.ExpectAtMost(sinceReady, s_timeout + s_tick + s_slack);
    }

    // Like a real client. A wait for readiness would first open and close another session, while the timeout already runs.
    private static async Task<RawZooKeeperClient> ReconnectAsync(SiloProcess silo, RawZooKeeperClient earlier)
    {
        var parameters = new ConnectParameters
        {
            SessionId = earlier.SessionId,
            Password = earlier.Password,
            LastZxidSeen = earlier.LastZxidSeen,
            SessionTimeout = s_timeout,
        };
        RawZooKeeperClient? client = null;
        await Wait.UntilAsync(TryConnectAsync, () => silo.Output);
        return client!;

        async Task<bool> TryConnectAsync()
        {
            try
            {
                client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint, parameters);
                return true;
            }
            catch (ConnectionLostException)
            {
                return false;
            }
        }
    }

    private static Task<RawZooKeeperClient> ConnectAsync(SiloProcess silo) => RawZooKeeperClient.ConnectAsync(
        silo.ClientEndPoint, new ConnectParameters { SessionTimeout = s_timeout });
}
