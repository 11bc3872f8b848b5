namespace Coordination.Compatibility.Tests.Differential.Comparing;

/// <summary>The servers have different zxids for their changes, but these must be in the same order.</summary>
internal sealed class ZxidOrder
{
    private readonly SortedDictionary<long, long> _theirs = [];

    /// <summary>Adds the zxids of a change on both servers.</summary>
    /// <returns>A description of the error; null if there is none.</returns>
    public string? Add(long ours, long theirs)
    {
        if (_theirs.TryGetValue(ours, out long known))
            return known == theirs ? null : $"our zxid 0x{ours:x} is both 0x{known:x} and 0x{theirs:x} there";
        if ((ours == 0) != (theirs == 0))
            return $"our zxid 0x{ours:x} is 0x{theirs:x} there";
        foreach (var (otherOurs, otherTheirs) in _theirs)
        {
            if (otherTheirs == theirs || (otherOurs < ours) != (otherTheirs < theirs))
            {
                return $"our zxids 0x{ours:x} and 0x{otherOurs:x} are 0x{theirs:x} and 0x{otherTheirs:x} there, "
                    + "in another order";
            }
        }

        _theirs.Add(ours, theirs);
        return null;
    }
}
