using Coordination.Server.Sessions;

namespace Coordination.Server.Tests.Replicas.Sessions;

public sealed class SessionTrackerTests : SessionTrackerTest
{
    [Theory]
    [InlineData(4_000, 0)]
    [InlineData(4_000, 1)]
    [InlineData(4_000, 1_999)]
    [InlineData(4_001, 0)]
    [InlineData(5_999, 1)]
    [InlineData(6_000, 1_000)]
    [InlineData(40_000, 777)]
    [InlineData(100, 0)]
    public void Session_expires_at_most_one_tick_after_timeout(int timeout, int offset)
    {
        Pass(offset);
        _state.Open(1, timeout, _silo);
        long opened = _tracker.Now;
        while (_tracker.Advance().Count == 0)
            Pass((int)_tracker.UntilNextTick.TotalMilliseconds);
        Assert.InRange(_tracker.Now - opened, timeout, timeout + Tick);
    }

    [Fact]
    public void Expired_session_is_returned_at_each_tick_until_closed()
    {
        _state.Open(1, 4_000, _silo);
        Assert.Empty(TurnEachTick(2));
        for (int i = 0; i < 3; i++)
        {
            Assert.Single(TurnEachTick(1));
            Assert.Empty(_tracker.Advance());
        }
        _tracker.Find(1)!.Touch(_tracker.Now);
        Assert.Empty(TurnEachTick(2));
        Assert.Single(TurnEachTick(1));
        _state.Close(1);
        Assert.Empty(TurnEachTick(10));
        Assert.Equal(0, _tracker.Count);
    }

    [Fact]
    public void Session_does_not_expire_during_a_slow_stop()
    {
        _state.Open(1, 4_000, _silo);
        _tracker.BeginStop();
        Assert.Empty(TurnEachTick(10));
    }

    // The other silo may serve the client until it learns of the attachment.
    [Fact]
    public void Session_from_another_silo_expires_after_handover_and_timeout()
    {
        var tracker = new SessionTracker(_silo, TimeSpan.FromMilliseconds(Tick), _permission)
        {
            Handover = new(TimeSpan.FromSeconds(6)),
        };
        var state = new SessionState(tracker);
        state.Open(1, 4_000, Guid.NewGuid());
        state.Attach(1, 4_000, _silo);
        state.Open(2, 4_000, _silo);
        tracker.Bind(1, state.Attach(1, 4_000, _silo).AttachZxid, new Connection());
        long attached = tracker.Now;
        var ended = new Dictionary<long, long>();
        while (ended.Count < 2)
        {
            Pass(Tick);
            foreach (var session in tracker.Advance())
                ended.TryAdd(session.Id, tracker.Now - attached);
        }
        Assert.InRange(ended[1], 10_000, 10_000 + Tick);
        Assert.InRange(ended[2], 4_000, 4_000 + Tick);
    }

    [Fact]
    public void Random_sessions_expire_in_time()
    {
        var random = new Random(5);
        var heard = new Dictionary<long, (long At, int Timeout)>();
        long nextId = 1;
        for (int step = 0; step < 6_000; step++)
        {
            Pass(100);
            switch (random.Next(8))
            {
                case 0 when heard.Count < 200:
                    int timeout = random.Next(200, 20_000);
                    _state.Open(nextId, timeout, _silo);
                    heard[nextId++] = (_tracker.Now, timeout);
                    break;
                case 1 when heard.Count > 0:
                    long attached = heard.Keys.ElementAt(random.Next(heard.Count));
                    timeout = random.Next(200, 20_000);
                    _state.Attach(attached, timeout, _silo);
                    heard[attached] = (_tracker.Now, timeout);
                    break;
                case < 6 when heard.Count > 0:
                    long touched = heard.Keys.ElementAt(random.Next(heard.Count));
                    _tracker.Find(touched)!.Touch(_tracker.Now);
                    heard[touched] = (_tracker.Now, heard[touched].Timeout);
                    break;
                case 6 when random.Next(10) == 0 && heard.Count > 0:
                    long closed = heard.Keys.ElementAt(random.Next(heard.Count));
                    _state.Close(closed);
                    heard.Remove(closed);
                    break;
            }
            if (_tracker.Now % Tick != 0)
                continue;
            foreach (var session in _tracker.Advance())
            {
                var (at, timeout) = heard[session.Id];
                Assert.True(_tracker.Now - at >= timeout, $"{session.Id} was heard {_tracker.Now - at} ms ago, of {timeout}");
                heard.Remove(session.Id);
                _state.Close(session.Id);
            }
            Assert.All(heard.Values, life => Assert.True(_tracker.Now - life.At < life.Timeout + Tick));
            Assert.Equal(heard.Count, _tracker.Count);
        }
        Assert.True(nextId > 300);
    }

    [Fact]
    public void Attach_changes_timeout()
    {
        _state.Open(1, 40_000, _silo);
        _state.Attach(1, 4_000, _silo);
        Assert.Empty(TurnEachTick(2));
        Assert.Single(TurnEachTick(1));
        _state.Attach(1, 20_000, _silo);
        Assert.Empty(TurnEachTick(10));
        Assert.Single(TurnEachTick(1));
    }

    [Fact]
    public void Repeated_attach_tracks_one_session()
    {
        _state.Open(1, 4_000, _silo);
        for (int i = 0; i < 20; i++)
        {
            _state.Attach(1, 4_000 + 1_000 * (i % 5), _silo);
            Pass(100);
        }
        int judged = 0;
        for (int i = 0; i < 8; i++)
            judged += TurnEachTick(1).Count > 0 ? 1 : 0;
        Assert.Equal(1, _tracker.Count);
        Assert.InRange(judged, 3, 5);
    }

    [Theory]
    [InlineData(2 * Tick)]
    [InlineData((2 * Tick) + 1)]
    [InlineData(3 * Tick)]
    [InlineData(60_000)]
    [InlineData(3_600_000)]
    public void Pause_of_silo_expires_no_session(int pause)
    {
        _state.Open(1, 4_000, _silo);
        _state.Open(2, 20_000, _silo);
        TurnEachTick(1);
        _tracker.Find(1)!.Touch(_tracker.Now - 1_500);
        Pass(pause);
        Assert.Empty(_tracker.Advance());
        // Each session has its full timeout from now on.
        Assert.Empty(TurnEachTick(2));
        Assert.Equal(1, Assert.Single(TurnEachTick(1)).Id);
        _state.Close(1);
        Assert.Empty(TurnEachTick(7));
        Assert.Equal(2, Assert.Single(TurnEachTick(1)).Id);
    }

    [Fact]
    public void Pause_before_first_tick_expires_no_session()
    {
        _state.Open(1, 4_000, _silo);
        Pass(60_000);
        Assert.Empty(_tracker.Advance());
        Assert.Empty(TurnEachTick(2));
        Assert.Single(TurnEachTick(1));
    }

    [Fact]
    public void Slightly_late_tick_is_no_pause()
    {
        _state.Open(1, 4_000, _silo);
        TurnEachTick(1);
        Pass(Tick + 900);
        Assert.Empty(_tracker.Advance());
        Pass(Tick - 900);
        Assert.Single(_tracker.Advance());
    }

    /// <remarks>Timers use a coarser clock than the tracker, so they can end shortly before the tick.</remarks>
    [Theory]
    [InlineData(1)]
    [InlineData(Tick / 2)]
    public void Tick_that_begins_before_the_next_wait_is_no_pause(int work)
    {
        _state.Open(1, 4_000, _silo);
        long opened = _tracker.Now;
        Pass((int)_tracker.UntilNextTick.TotalMilliseconds);
        Assert.Empty(_tracker.Advance());
        Pass((int)_tracker.UntilNextTick.TotalMilliseconds - 1);
        Assert.Empty(_tracker.Advance());
        Pass(work);

        do
            Pass((int)_tracker.UntilNextTick.TotalMilliseconds);
        while (_tracker.Advance().Count == 0);

        Assert.InRange(_tracker.Now - opened, 4_000, 4_000 + Tick);
    }

    [Fact]
    public void Client_waiting_for_response_is_not_silent()
    {
        var session = _state.Open(1, 4_000, _silo);
        var connection = new Connection { HasWritesInFlight = true };
        var tracked = _tracker.Bind(1, session.AttachZxid, connection)!;
        Assert.Empty(TurnEachTick(20));
        connection.HasWritesInFlight = false;
        tracked.Touch(_tracker.Now);
        Assert.Empty(TurnEachTick(2));
        Assert.Single(TurnEachTick(1));
    }

    [Fact]
    public void Disconnected_session_expires_after_timeout()
    {
        var session = _state.Open(1, 4_000, _silo);
        var connection = new Connection { HasWritesInFlight = true };
        var tracked = _tracker.Bind(1, session.AttachZxid, connection)!;
        TurnEachTick(5);
        tracked.Touch(_tracker.Now);
        _tracker.Unbind(tracked, connection);
        Assert.Empty(TurnEachTick(2));
        Assert.Single(TurnEachTick(1));
        _state.Close(1);
        Assert.Equal(0, connection.Closed);
    }

    [Fact]
    public void Old_connection_does_not_unbind_new_one()
    {
        var session = _state.Open(1, 4_000, _silo);
        Connection first = new(), second = new();
        var tracked = _tracker.Bind(1, session.AttachZxid, first)!;
        session = _state.Attach(1, 4_000, _silo);
        Assert.Equal(1, first.Moved);
        Assert.Null(_tracker.Bind(1, session.AttachZxid - 1, first));
        Assert.Same(tracked, _tracker.Bind(1, session.AttachZxid, second));
        _tracker.Unbind(tracked, first);
        _state.Close(1);
        Assert.Equal((1, 0, 0, 1), (first.Moved, first.Closed, second.Moved, second.Closed));
        Assert.Null(_tracker.Bind(1, session.AttachZxid, second));
    }

    [Fact]
    public void Sessions_of_other_silos_are_not_tracked()
    {
        var other = Guid.NewGuid();
        _state.Open(1, 4_000, other);
        Assert.Null(_tracker.Find(1));
        _state.Attach(1, 4_000, _silo);
        var connection = new Connection();
        Assert.NotNull(_tracker.Bind(1, _tracker.Find(1)!.AttachZxid, connection));
        _state.Attach(1, 4_000, other);
        Assert.Equal((1, 0), (connection.Moved, connection.Closed));
        Assert.Equal(0, _tracker.Count);
        Assert.Empty(TurnEachTick(10));
    }

    [Fact]
    public void Adopted_session_has_full_timeout()
    {
        var session = _state.Open(1, 6_000, Guid.NewGuid());
        TurnEachTick(10);
        _tracker.Adopt(session);
        Assert.Equal(session.AttachZxid, _tracker.Find(1)!.AttachZxid);
        Assert.Empty(TurnEachTick(3));
        Assert.Equal(session.AttachZxid, Assert.Single(TurnEachTick(1)).AttachZxid);
    }

    [Fact]
    public void Session_opened_during_a_tick_still_expires()
    {
        var time = new InterruptedTimeProvider { Milliseconds = 100 * Tick };
        var tracker = new SessionTracker(
            _silo, TimeSpan.FromMilliseconds(Tick), new ServingPermission(TimeSpan.FromMilliseconds(Tick), time));
        var state = new SessionState(tracker);
        tracker.Advance();
        time.AfterReading = () =>
        {
            time.Milliseconds += 60_000;
            tracker.Advance();
        };
        state.Open(1, 4_000, _silo);
        int ticks = 0;
        for (; tracker.Advance().Count == 0; ticks++)
        {
            Assert.True(ticks < 10, "the session never expires");
            time.Milliseconds += Tick;
        }
    }

    [Fact]
    public void No_session_expires_while_log_is_unavailable()
    {
        _permission.LogResponded(_permission.Now);
        _state.Open(1, 4_000, _silo);
        Assert.Empty(TurnEachTick(10));
        _permission.LogResponded(_permission.Now);
        Assert.Empty(Turns(2));
        Assert.Single(Turns(1));

        List<TrackedSession> Turns(int ticks)
        {
            var silent = new List<TrackedSession>();
            for (int i = 0; i < 2 * ticks; i++)
            {
                Pass(Tick / 2);
                _permission.LogResponded(_permission.Now);
                silent.AddRange(_tracker.Advance());
            }
            return silent;
        }
    }

    /// <summary>The log may respond before the silo may serve again, which requires a heartbeat and a sync.</summary>
    [Fact]
    public void No_session_expires_while_silo_may_not_serve()
    {
        _state.Open(1, 4_000, _silo);
        _permission.SetLeaseEnd(_permission.Now + 1_000);
        Assert.Empty(TurnEachTick(10));
        Pass(Tick - 1);
        _permission.SetLeaseEnd(long.MaxValue);
        Pass(1);
        Assert.Empty(_tracker.Advance());
        Assert.Empty(TurnEachTick(1));
        Assert.Single(TurnEachTick(1));
    }

    [Fact]
    public void DisconnectClients_notifies_each_connection()
    {
        var connection = new Connection();
        var session = _state.Open(1, 4_000, _silo);
        Assert.NotNull(_tracker.Bind(1, session.AttachZxid, connection));
        _tracker.DisconnectClients();
        Assert.Equal(1, connection.Ended);
        Assert.NotNull(_tracker.Find(1));
    }
}
