namespace Coordination.Compatibility.Tests.Differential.Comparing;

/// <summary>The times of one server's changes. Each change must have the same time in all Stats.</summary>
internal sealed class ChangeTimes
{
    private readonly Dictionary<long, long> _times = [];

    /// <returns>A description of the error; null if there is none.</returns>
    public string? Add(long zxid, long time)
    {
        if (_times.TryAdd(zxid, time) || _times[zxid] == time)
            return null;
        return $"the change 0x{zxid:x} has the times {_times[zxid]} and {time}";
    }
}
