using System.IO.Compression;

namespace Coordination.Migration.Files;

/// <summary>What a file adds to a snapshot: compression, a header and checksums.</summary>
internal static class SnapshotFile
{
    private const int HeaderLength = 16;
    private const int SealLength = 13;

    // The digest and the last zxid, which newer versions append.
    private const int MaxRest = 256;

    public static ReadOnlySpan<byte> Magic => "ZKSN"u8;

    /// <param name="file">The file.</param>
    /// <param name="read">Reads the snapshot, as <see cref="SnapshotReader"/> does.</param>
    /// <exception cref="DamagedFileException">The file is damaged.</exception>
    public static void Read(DataFile file, Action<RecordInput> read)
    {
        using var input = new RecordInput(Decompress(file), file.Path);
        if (!input.Peek(Magic.Length).SequenceEqual(Magic))
            throw input.Damaged("it is not a snapshot");
        input.Take(HeaderLength);
        read(input);
        CheckSeal(input);
        int rest = input.Peek(MaxRest).Length;
        if (rest == 0)
            return;
        if (rest < SealLength)
            throw input.Damaged($"the last {rest} bytes are invalid");
        input.Take(rest - SealLength);
        CheckSeal(input);
    }

    private static Stream Decompress(DataFile file) => Path.GetExtension(file.Path) switch
    {
        ".gz" => new GZipStream(file.Open(), CompressionMode.Decompress),
        ".snappy" => new SnappyStream(new BufferedStream(file.Open(), 64 << 10)),
        _ => file.Open(),
    };

    // A seal contains the checksum of everything before it. Each appended part has another seal.
    private static void CheckSeal(RecordInput input)
    {
        long checksum = input.Checksum;
        if (input.TakeLong() != checksum || !input.TakeBuffer().SequenceEqual("/"u8))
            throw input.Damaged("the checksum is wrong");
    }
}
