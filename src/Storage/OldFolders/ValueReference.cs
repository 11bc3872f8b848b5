namespace Coordination.Storage.OldFolders;

/// <summary>Where the body of the row at a position is: a row of the table <c>log_value</c>.</summary>
internal readonly record struct ValueReference(long Position, string File, long Offset, long Length)
{
    // No file is nearly as long, and no sum overflows.
    private const long MaxOffset = 1L << 40;

    public long End => Offset + Length;

    public bool IsValid => Position > 0 && Offset is >= 0 and <= MaxOffset && Length is > 0 and <= LogRow.MaxBodyLength
        && ValueFileNames.IsValid(File);
}
