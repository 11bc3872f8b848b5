namespace Coordination.Cluster.Tests.Disks.PowerCuts;

/// <summary>What a process has done to a folder.</summary>
/// <param name="Before">The calls that create the durable content of the folder before that process.</param>
/// <param name="Calls">The calls of the process. The first one is a note.</param>
internal sealed record Recording(List<DiskCall> Before, List<DiskCall> Calls)
{
    public static bool IsOfSegment(DiskCall call) => Path.GetExtension(call.Path) == ".segment";

    public static bool WritesZeros(DiskCall? call) =>
        call is { Kind: CallKind.Write } && !call.Bytes.Span.ContainsAnyExcept((byte)0);

    public TearingDisk CreateDisk()
    {
        var disk = new TearingDisk();
        Before.ForEach(disk.Apply);
        return disk;
    }

    public ScriptStep StepAt(int index) =>
        ScriptStep.Of(Calls[Calls.FindLastIndex(index, static call => call.Kind == CallKind.Note)]);

    /// <summary>Whether a flush is the first one of a frame, and not that of the zeros in a spare.</summary>
    public bool FlushesFrame(int index)
    {
        var flush = Calls[index];
        var earlier = Calls[..index].FindAll(call => call.Path == flush.Path);
        if (!IsOfSegment(flush) || earlier is not [.., { Kind: CallKind.Write } write] || WritesZeros(write))
            return false;
        // A start writes the last frame again, although that can be durable already.
        return !earlier.SkipWhile(call => call.Kind != CallKind.Write || call.Offset != write.Offset || WritesZeros(call))
            .Any(static call => call.Kind == CallKind.Flush);
    }

    /// <summary>Whether a flush is the only one that makes the name of a segment durable before its first frame.</summary>
    public bool FlushesNameOfUsedSegment(int index)
    {
        string folder = Calls[index].Path;
        var named = Calls[..index].FindLast(call => call.Kind is CallKind.CreateFile or CallKind.Rename or CallKind.Flush
            && (call.Path == folder || (call.Kind != CallKind.Flush && IsOfSegment(call))));
        bool isOfSegments = folder.StartsWith("segments-", StringComparison.Ordinal) && !folder.Contains('/');
        if (!isOfSegments || named is null || !IsOfSegment(named))
            return false;
        string name = named.Kind == CallKind.Rename ? named.Text : named.Path;
        // The first segment is flushed with its folder, and a spare can be deleted before its use.
        var until = Calls.Skip(index + 1)
            .TakeWhile(call => call.Path != folder && !(call.Path == name && call.Kind == CallKind.Delete));
        return !name.EndsWith("0001.segment", StringComparison.Ordinal)
            && until.SkipWhile(call => call.Path != name).Any(static call => call.Kind == CallKind.Note);
    }

    /// <summary>A write with a function that flushes.c does not replace would never be cut, so the calls must explain the whole
    /// folder.</summary>
    public void AssertExplains(string folder)
    {
        using var replayed = new TemporaryDirectory();
        var disk = CreateDisk();
        Calls.ForEach(disk.Apply);
        disk.WriteRemains(replayed.Path, new Random(1), chance: 1);
        Assert.Equal(ContentOf(folder), ContentOf(replayed.Path));

        static IEnumerable<string> ContentOf(string folder) => Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Order()
            .Where(static file => !file.EndsWith("-shm", StringComparison.Ordinal))
            .Select(file => $"{Path.GetRelativePath(folder, file)} {Convert.ToHexString(File.ReadAllBytes(file))}");
    }
}
