namespace Coordination.Cluster.Tests.Disks;

/// <summary>The content of a file on a <see cref="TearingDisk"/>.</summary>
internal sealed class TearingFile
{
    public const int SectorLength = 512;

    private readonly MemoryStream _flushed = new();
    private readonly MemoryStream _cached = new();
    private readonly List<DiskCall> _unflushed = [];

    public void Change(DiskCall call)
    {
        Apply(call, _cached);
        _unflushed.Add(call);
    }

    public void Flush()
    {
        _unflushed.ForEach(call => Apply(call, _flushed));
        _unflushed.Clear();
    }

    /// <summary>Returns the content after a power failure. A lost sector beyond the flushed length has zeros.</summary>
    /// <param name="random">Chooses what survives.</param>
    /// <param name="chance">The probability that an unflushed sector or length survives.</param>
    public byte[] Tear(Random random, double chance)
    {
        byte[] content = _flushed.ToArray();
        if (_unflushed.Count == 0 || chance == 0)
            return content;
        int cached = (int)_cached.Length;
        int between = random.Next(Math.Min(content.Length, cached), Math.Max(content.Length, cached));
        int lost = random.Next(2) == 0 ? content.Length : between;
        Array.Resize(ref content, random.NextDouble() < chance ? cached : lost);
        int end = Math.Min(content.Length, cached);
        for (int start = 0; start < end; start += SectorLength)
        {
            if (random.NextDouble() < chance)
                Array.Copy(_cached.GetBuffer(), start, content, start, Math.Min(SectorLength, end - start));
        }
        return content;
    }

    private static void Apply(DiskCall call, MemoryStream content)
    {
        content.Position = call.Offset;
        if (call.Kind == CallKind.Resize)
            content.SetLength(call.Offset);
        else
            content.Write(call.Bytes.Span);
    }
}
