using Coordination.Server.Sessions;

namespace Coordination.Server.Tests.Replicas.Sessions;

/// <summary>A silo that is interrupted before each tick, so that no timeout ever passes.</summary>
public sealed class InterruptedSessionTests : SessionTrackerTest
{
    private const int Timeout = 4_000, MaxDelay = 10_000;

    private readonly ServiceTime _service = new(TimeSpan.FromMilliseconds(MaxDelay));

    public InterruptedSessionTests() => _tracker.Service = _service;

    [Theory]
    [InlineData(Tick)]
    [InlineData(Tick / 4)]
    public void Session_expires_after_timeout_and_delay_of_service(int servicePerTick)
    {
        _state.Open(1, Timeout, _silo);
        _service.Add(_tracker.Now, 0);
        int served = 0;
        do
            served += servicePerTick;
        while (!ExpiresAfterInterruption(servicePerTick) && served < 10 * MaxDelay);
        Assert.InRange(served, Timeout + MaxDelay, Timeout + MaxDelay + Tick);
    }

    [Fact]
    public void Session_outlasts_any_outage()
    {
        _state.Open(1, Timeout, _silo);
        for (int tick = 0; tick < 3_000; tick++)
            Assert.False(ExpiresAfterInterruption(0));
    }

    [Fact]
    public void Session_of_client_that_is_heard_does_not_expire()
    {
        _state.Open(1, Timeout, _silo);
        for (int tick = 0; tick < 3_000; tick++)
        {
            Assert.False(ExpiresAfterInterruption(Tick));
            if (tick % 6 == 0)
                _tracker.Find(1)!.Touch(_tracker.Now);
        }
    }

    [Fact]
    public void Extension_is_granted_once_per_message()
    {
        _state.Open(1, Timeout, _silo);
        long opened = _tracker.Now;
        while (TurnEachTick(1).Count == 0 && _tracker.Now < opened + MaxDelay)
            _tracker.Find(1)!.Extend(_tracker.Now);
        Assert.InRange(_tracker.Now - opened, Tick + Timeout, Tick + Timeout + Tick);
    }

    private bool ExpiresAfterInterruption(int service)
    {
        Pass(Tick);
        _permission.NoteInterruption(_tracker.Now);
        _service.Add(_tracker.Now, service);
        return _tracker.Advance().Count > 0;
    }
}
