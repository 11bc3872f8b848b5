using Coordination.Engine;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Server.Cluster;
using Coordination.Server.Sessions;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.ZooKeeperFrontend.Tests.Connecting;

public sealed class ServingMonitorTests
{
    private static readonly TimeSpan _period = TimeSpan.FromMilliseconds(100);

    [Fact]
    public async Task Monitor_runs_only_while_there_are_read_only_sessions()
    {
        var (time, silo, tick) = (new ManualTimeProvider(), Guid.NewGuid(), TimeSpan.FromSeconds(2));
        var tracker = new SessionTracker(silo, tick, new ServingPermission(tick, time));
        var sessions = new ReadOnlySessions(
            tracker, new SessionLimits(tick, tick), new Replica(silo, CoordinationState.Genesis(), default));
        var state = new ServingState(tracker, new ClusterView(silo, SiloRole.Participant, []), new FrontendOptions(), new Drain());
        using var stopping = new CancellationTokenSource();
        var running = new ServingMonitor(state, sessions, time, new BackgroundTasks(time)).RunAsync(stopping.Token);
        for (int round = 0; round < 2; round++)
        {
            Assert.False(time.IsAnySetTo(_period));
            Assert.True(sessions.TryAttach(new ConnectRequest(0, 2000, 0, [], ReadOnly: true), out _));
            await Wait.UntilAsync(() => time.IsAnySetTo(_period), "the monitor waits for its next check");
            time.Advance(_period);
            await Wait.UntilAsync(() => sessions.All.Count == 0, "the session has ended");
        }
        await stopping.CancelAsync();
        await Wait.ForAsync(running);
    }
}
