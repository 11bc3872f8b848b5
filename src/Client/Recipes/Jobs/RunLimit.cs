namespace Coordination.Client.Recipes;

/// <summary>Limits the running jobs of a process. A job needs a place before its claim, so that other processes can take the tick
/// meanwhile. Jobs get places in the order in which they asked.</summary>
internal sealed class RunLimit(int places)
{
    private readonly Lock _gate = new();

    // The first ones, as many as places are free, may claim a tick.
    private readonly List<ChangeSignal> _line = [];
    private int _free = places;

    internal static Obstacle Reached { get; } = new("an instance that runs fewer jobs than its limit");

    /// <summary>Adds a job to the line, unless it is there. Its signal is notified when it may claim.</summary>
    internal void Join(ChangeSignal job)
    {
        lock (_gate)
        {
            if (!_line.Contains(job))
                _line.Add(job);
        }
    }

    internal bool MustWait(ChangeSignal job)
    {
        lock (_gate)
            return _line.IndexOf(job) >= _free;
    }

    internal void Leave(ChangeSignal job)
    {
        lock (_gate)
        {
            int index = _line.IndexOf(job);
            if (index < 0)
                return;
            _line.RemoveAt(index);
            if (index < _free)
                NotifyLastAdmitted();
        }
    }

    /// <summary>Takes the place of a job that has claimed a tick, until <see cref="EndRun"/>.</summary>
    internal void BeginRun(ChangeSignal job)
    {
        lock (_gate)
        {
            _line.Remove(job);
            _free--;
        }
    }

    internal void EndRun()
    {
        lock (_gate)
        {
            _free++;
            NotifyLastAdmitted();
        }
    }

    private void NotifyLastAdmitted() => _line.ElementAtOrDefault(_free - 1)?.Notify(default);
}
