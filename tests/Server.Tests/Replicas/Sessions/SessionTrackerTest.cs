using Coordination.Server.Sessions;

namespace Coordination.Server.Tests.Replicas.Sessions;

/// <summary>A session tracker and its clock.</summary>
public abstract class SessionTrackerTest
{
    private protected const int Tick = 2_000;

    private protected readonly Guid _silo = Guid.NewGuid();
    private protected readonly ManualTimeProvider _time = new();
    private protected readonly ServingPermission _permission;
    private protected readonly SessionTracker _tracker;
    private protected readonly SessionState _state;

    private protected SessionTrackerTest()
    {
        _permission = new ServingPermission(TimeSpan.FromMilliseconds(Tick), _time);
        _tracker = new SessionTracker(_silo, TimeSpan.FromMilliseconds(Tick), _permission);
        _state = new SessionState(_tracker);
    }

    private protected void Pass(int milliseconds) => _time.Advance(TimeSpan.FromMilliseconds(milliseconds));

    private protected List<TrackedSession> TurnEachTick(int ticks)
    {
        var silent = new List<TrackedSession>();
        for (int i = 0; i < ticks; i++)
        {
            Pass(Tick);
            silent.AddRange(_tracker.Advance());
        }
        return silent;
    }
}
