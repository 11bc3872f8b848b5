namespace Coordination.Storage.Values;

/// <summary>Whether and how a log writes value files. Every log reads them.</summary>
internal sealed record ValueFileOptions
{
    public static ValueFileOptions Off { get; } = new();

    public static ValueFileOptions On { get; } = new() { IsEnabled = true, MaxSpareFiles = 24 };

    public bool IsEnabled { get; private init; }

    /// <summary>Whether sizes and flush times are ignored.</summary>
    public bool TakesAllRows { get; private init; }

    /// <summary>A file takes appends until it has this many bytes. The last one ends beyond that.</summary>
    public int FileLength { get; init; } = 16 << 20;

    /// <summary>How many files without a reference are kept. They hold what one trim frees under a steady load.</summary>
    public int MaxSpareFiles { get; init; }

    /// <summary>Makes references independent of the load and the disk. For tests.</summary>
    public static ValueFileOptions ForAllRows(int fileLength) => On with { TakesAllRows = true, FileLength = fileLength };
}
