namespace Coordination.Simulation.Tests;

/// <summary>Runs actions in the order of their virtual times, in milliseconds.</summary>
internal sealed class VirtualClock
{
    private readonly PriorityQueue<Action, (long Time, long Order)> _actions = new();
    private long _order;

    public long Now { get; private set; }

    public void At(long time, Action action) => _actions.Enqueue(action, (Math.Max(time, Now), _order++));

    public void After(long delay, Action action) => At(Now + delay, action);

    public void RunNext()
    {
        _actions.TryDequeue(out var action, out var next);
        Now = next.Time;
        action!();
    }
}
