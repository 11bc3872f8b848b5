using System.Diagnostics;

namespace Coordination.Server.Tests.Replicas.Sessions;

public sealed class SessionTrackerConcurrencyTests : SessionTrackerTest
{
    [Trait("Length", "long")]
    [Fact]
    public async Task Tracker_is_thread_safe()
    {
        const int Lasting = 50;
        const int Passing = 100;
        const int Long = 60_000_000;
        const int MaxTurnsUnserved = 1000;
        for (int id = 1; id <= Lasting; id++)
            _state.Open(id, Long, _silo);
        using var done = new CancellationTokenSource();
        var silent = new HashSet<long>();
        int turns = 0, mostTurns = MaxTurnsUnserved;
        var applying = OnThread(() =>
        {
            var ran = Stopwatch.StartNew();
            for (int i = 0;
                ran.ElapsedMilliseconds < 500 || (ran.ElapsedMilliseconds < 60_000 && (i < 10 * Passing || IsNobodySilent()));
                i++)
            {
                long id = Lasting + 1 + i;
                _state.Open(id, Tick, _silo);
                _state.Attach(id, Tick * 2, _silo);
                _state.Attach(1 + (i % Lasting), Long, _silo);
                if (i >= Passing)
                    _state.Close(id - Passing);
            }
            done.Cancel();
        });
        var turning = OnThread(() =>
        {
            while (!done.IsCancellationRequested)
            {
                // Limits the ticks per touch, so that the lasting sessions do not expire however long the other threads are paused.
                if (turns >= Volatile.Read(ref mostTurns))
                {
                    Thread.Yield();
                    continue;
                }
                Volatile.Write(ref turns, turns + 1);
                var found = TurnEachTick(1);
                lock (silent)
                    silent.UnionWith(found.Select(session => session.Id));
            }
        });
        var serving = OnThread(() =>
        {
            for (int i = 0; !done.IsCancellationRequested; i++)
            {
                var session = _tracker.Find(1 + (i % Lasting))!;
                var connection = new Connection();
                if (_tracker.Bind(session.Id, session.AttachZxid, connection) is { } bound)
                    _tracker.Unbind(bound, connection);
                session.Touch(_tracker.Now);
                if (i % Lasting == Lasting - 1)
                    Volatile.Write(ref mostTurns, Volatile.Read(ref turns) + MaxTurnsUnserved);
            }
        });
        await Task.WhenAll(applying, turning, serving);
        Assert.NotEmpty(silent);
        Assert.All(silent, id => Assert.True(id > Lasting));
        // All remaining sessions are still in the wheel.
        Assert.Equal(Lasting + Passing, _tracker.Count);
        TurnEachTick(3);
        Assert.Equal(Passing, TurnEachTick(1).Count);
        TurnEachTick(Long / Tick);
        Assert.Equal(Lasting + Passing, TurnEachTick(1).Count);

        bool IsNobodySilent()
        {
            lock (silent)
                return silent.Count == 0;
        }
    }

    private static Task OnThread(Action work) =>
        Task.Factory.StartNew(work, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
