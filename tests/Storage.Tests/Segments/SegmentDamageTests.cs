using Coordination.Storage.Folders;
using Coordination.Storage.Reading;
using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Tests.Segments;

/// <summary>After any damage to a stopped log, a start and a command report it, or read exactly the rows and the vote.</summary>
public sealed class SegmentDamageTests : SegmentLogTest
{
    private const int BlockLength = 512;

    private static readonly RaftRow s_vote = new(1, 2) { Term = 9, Vote = (3, 4), Commit = 30, Ensemble = "servers" };

    private readonly List<string> _earlier = [];

    public SegmentDamageTests()
    {
        AppendFrames(16);
        _earlier.Add(Copy());
        Log.TrimAsync(firstKept: 13, default).AsTask().Wait();
        AppendFrames(14);
        Append([40, 50, 60], s_vote with { Term = 7 });
        _earlier.Add(Copy());
        Truncate(removed: 2, [70, 2000]);
        AppendFrames(20, length: 30);
        _earlier.Add(Copy());
        AppendFrames(20, length: 30);
        Append([], s_vote);
        Log.Close();
    }

    private string[] Files => [.. Directory.GetFiles(Root, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)];

    [Fact]
    [Trait("Length", "long")]
    public void Flipped_bit_is_reported_or_harmless()
    {
        int reported = 0;
        foreach (string file in Files)
        {
            byte[] content = File.ReadAllBytes(file);
            // All bytes of the small files and of the last frames, and a sample of the others.
            int step = content.Length < 5000 ? 1 : file == DataFiles.Segments(Root)[^1] ? 7 : 61;
            foreach (int at in Enumerable.Range(0, content.Length).Where(at => at % step == 0 && (content[at] != 0 || at % 5 == 0)))
            {
                byte[] flipped = [.. content];
                flipped[at] ^= (byte)(1 << (at % 8));
                reported += IsReported(file, flipped) ? 1 : 0;
            }
        }
        Assert.InRange(reported, 1000, int.MaxValue);
    }

    [Theory]
    [InlineData(BlockLength)]
    [InlineData(8 * BlockLength)]
    [Trait("Length", "long")]
    public void Zeroed_or_reverted_block_is_reported_or_harmless(int length)
    {
        int reported = 0;
        foreach (string file in Files)
        {
            byte[] content = File.ReadAllBytes(file);
            var earlier = _earlier.Select(copy => Path.Combine(copy, Path.GetRelativePath(Root, file))).Where(File.Exists);
            foreach (byte[] replacement in earlier.Select(File.ReadAllBytes).Append(new byte[content.Length]))
            {
                for (int at = 0; at < Math.Min(content.Length, replacement.Length); at += length)
                {
                    byte[] changed = [.. content];
                    Array.Copy(replacement, at, changed, at, Math.Min(length, Math.Min(content.Length, replacement.Length) - at));
                    reported += !changed.SequenceEqual(content) && IsReported(file, changed) ? 1 : 0;
                }
            }
        }
        Assert.InRange(reported, 10, int.MaxValue);
    }

    [Fact]
    public void Shortened_file_is_reported_or_harmless()
    {
        int reported = 0;
        foreach (string file in Files)
        {
            byte[] content = File.ReadAllBytes(file);
            for (int length = 0; length < content.Length; length += 1 + (content.Length / 12))
                reported += IsReported(file, content[..length]) ? 1 : 0;
        }
        Assert.InRange(reported, 30, int.MaxValue);
    }

    [Fact]
    public void Each_missing_file_is_reported_except_a_spare()
    {
        string[] needed = [.. Log.ListFiles()];
        Assert.InRange(needed.Length, 5, Files.Length);
        Assert.All(Files, file => Assert.Equal(needed.Contains(file), IsReported(file, content: null)));
    }

    // The frames get valid hashes again, so that the changed fields reach the reader.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Fuzzed_heads_cause_only_errors_of_the_storage(int seed)
    {
        var random = new Random(seed);
        List<(string File, long Marker, int Offset, int Length)> heads = [];
        using (var log = LogRecovery.Run(Log.Folder, FileAccess.Read))
        {
            foreach (var segment in log.View.Segments)
            {
                using var reader = new FrameReader(segment);
                for (var next = reader.Read(0); next is { } frame; next = reader.Read(frame.End))
                {
                    int length = (int)(frame.End - frame.Offset - frame.BodyBytes);
                    heads.Add((segment.File.Path, segment.Marker, (int)frame.Offset, length));
                }
            }
        }
        for (int run = 0; run < 300; run++)
        {
            var (file, marker, offset, length) = heads[random.Next(heads.Count)];
            byte[] original = File.ReadAllBytes(file);
            byte[] content = [.. original];
            for (int changes = random.Next(1, 4); changes > 0; changes--)
                content[offset + random.Next(16, length)] = random.GetItems<byte>([0, 1, 0x7f, 0x80, 0xff, (byte)run], 1)[0];
            var rest = content.AsSpan(offset);
            Frame.Seal(rest[..(int)Math.Min(rest.Length, Frame.ReadHeadLength(rest))], marker, offset);
            File.WriteAllBytes(file, content);

            foreach (var read in (Func<string>[])[ReadAsStart, ReadAsCommand])
            {
                var failure = Record.Exception(read);
                Assert.True(failure is null or LogCorruptException or LogHistoryChangedException, $"run {run}: {failure}");
            }
            File.WriteAllBytes(file, original);
        }
    }

    // Replaces or deletes a file for a moment.
    private bool IsReported(string file, byte[]? content)
    {
        byte[] original = File.ReadAllBytes(file);
        if (content is null)
            File.Delete(file);
        else
            File.WriteAllBytes(file, content);
        bool isReported = Reports(ReadAsStart);
        Assert.Equal(isReported, Reports(ReadAsCommand));
        File.WriteAllBytes(file, original);
        return isReported;

        bool Reports(Func<string> read)
        {
            try
            {
                string found = read();
                // Older bounds can lack the trim, which only makes the history longer.
                Assert.True(found == Describe(s_vote, Rows[12..]) || found == Describe(s_vote, Rows), $"{file} was read wrongly");
                return false;
            }
            catch (Exception failure) when (DiskDamage.IsCauseOf(failure) || (file == LogPath && failure is DataFolderException))
            {
                return true;
            }
        }
    }

    private static string Describe(RaftRow? raft, IEnumerable<LogRow> rows) =>
        $"{raft} {string.Join(' ', rows.Select(static row => (row.AsTail(), row.FirstZxid, RowChecksum.Of(row.Body.Span).Value)))}";

    private string ReadAsStart()
    {
        var log = SegmentLog.Open(LogPath);
        try
        {
            return Describe(log.ReadRaft(), log.Read(log.ReadLastTrimmed(), long.MaxValue, default));
        }
        finally
        {
            log.Close();
        }
    }

    private string ReadAsCommand()
    {
        using var log = IStoredLog.Open(Root, isInUse: false);
        log.CheckAsStart();
        return Describe(log.ReadRaft(), log.Read(log.ReadLastTrimmed(), long.MaxValue, default));
    }
}
