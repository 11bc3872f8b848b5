using Coordination.Client.Recipes;

namespace Coordination.Client;

/// <summary>Numbers the firings of one scheduler that have the same tick, as after a trigger was scheduled again. Only the firing
/// of another instance can be a duplicate; plain Quartz.NET runs all of these.</summary>
internal sealed class RepeatedTicks(TimeProvider time)
{
    private const int MaxTicksPerTrigger = 256;

    // How long a trigger is remembered after its next tick was due.
    private static readonly TimeSpan _lifetime = TimeSpan.FromMinutes(10);

    private readonly Dictionary<string, History> _triggers = [];
    private DateTimeOffset _nextSweep;

    /// <summary>Returns 1 for the first firing of a tick, and higher numbers for its repetitions.</summary>
    /// <param name="path">The path of the trigger.</param>
    /// <param name="schedule">Describes its ticks. Those of another schedule cover all times up to the last of them.</param>
    /// <param name="request">The firing.</param>
    /// <param name="nextTick">The tick after it; null if there is none.</param>
    internal int Count(string path, string schedule, TickRequest request, DateTimeOffset? nextTick)
    {
        var now = time.GetUtcNow();
        lock (_triggers)
        {
            if (now >= _nextSweep)
            {
                _nextSweep = now + _lifetime;
                foreach (var old in _triggers.Where(trigger => now - trigger.Value.NeededUntil > _lifetime).ToList())
                    _triggers.Remove(old.Key);
            }
            if (!_triggers.TryGetValue(path, out var history))
                _triggers[path] = history = new History { Schedule = schedule };
            if (history.Schedule != schedule)
                (history.Schedule, history.Covered) = (schedule, history.Latest);
            history.NeededUntil = nextTick > now ? nextTick.Value : now;
            history.Latest = request.Tick > history.Latest ? request.Tick : history.Latest;
            bool isCovered = history.Covered >= (request.OtherPhases?.After ?? request.Since);
            int count = history.Counts[request.Since] = history.Counts.GetValueOrDefault(request.Since, isCovered ? 1 : 0) + 1;
            if (history.Counts.Count > MaxTicksPerTrigger)
                history.Counts.RemoveAt(0);
            return count;
        }
    }

    private sealed class History
    {
        public required string Schedule { get; set; }

        public SortedList<DateTimeOffset, int> Counts { get; } = [];

        public DateTimeOffset Latest { get; set; }

        public DateTimeOffset Covered { get; set; }

        public DateTimeOffset NeededUntil { get; set; }
    }
}
