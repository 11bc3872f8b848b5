using Coordination.Storage.Folders;
using Coordination.Storage.Reading;
using Coordination.Storage.Segments;

namespace Coordination.Storage.Tests.Segments;

public sealed class SegmentLogTests : SegmentLogTest
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Random_writes_truncations_and_trims_match_a_list(int seed)
    {
        var random = new Random(seed);
        RaftRow? raft = null;
        int trimmed = 0;
        for (int step = 0; step < 300; step++)
        {
            int maxLength = random.Next(5) == 0 ? 50_000 : 900;
            int[] lengths = [.. Enumerable.Range(0, random.Next(1, 5)).Select(_ => random.Next(1, maxLength))];
            var vote = random.Next(4) == 0 ? new RaftRow(1, 2) { Term = step, Vote = (3, 4), Ensemble = $"é{step}" } : null;
            switch (random.Next(12))
            {
                case 0 when Rows.Count > trimmed:
                    Truncate(random.Next(1, Math.Min(20, Rows.Count - trimmed) + 1), lengths, vote);
                    raft = vote ?? raft;
                    break;
                case 1 when Rows.Count > trimmed:
                    trimmed = random.Next(trimmed, Rows.Count);
                    await Log.TrimAsync(trimmed + 1, default);
                    break;
                case 2:
                    Reopen();
                    break;
                default:
                    Append(random.Next(5) == 0 ? [] : lengths, vote);
                    raft = vote ?? raft;
                    break;
            }

            Assert.Equal((raft, Tail, trimmed), (Log.ReadRaft(), Log.ReadTail(), (int)Log.ReadLastTrimmed().Position));
            int position = random.Next(Rows.Count + 2);
            bool isKept = position >= trimmed && position <= Rows.Count;
            Assert.Equal(isKept ? Rows.ElementAtOrDefault(position - 1).AsTail() : null, Log.ReadTailAt(position));
            int bytes = random.Next(100_000);
            Assert.Equal(FindFirstOfLast(bytes, trimmed), await Log.FindFirstOfLastAsync(bytes, default));
        }
        AssertRows(Log);
    }

    [Fact]
    public async Task Trimmed_segments_are_recycled_and_their_rows_never_return()
    {
        // Equal frames, so that the old ones of a recycled file begin exactly where the new ones end.
        for (int round = 0; round < 12; round++)
        {
            AppendFrames(20 + round);
            await Log.TrimAsync(Tail.Position, default);
            Reopen();
            Assert.Equal(Tail, Log.ReadTail());
        }

        AssertRows(Log);
        Assert.InRange(Log.View.Last.Number, 25, 100);
        Assert.InRange(DataFiles.Segments(Root).Length, 2, 10);
        Assert.Equal(DataFiles.Segments(Root).Sum(static file => new FileInfo(file).Length), Log.FileBytes);
        Log.DeleteSpares();
        Assert.Single(DataFiles.Segments(Root));
    }

    [Fact]
    public void Value_with_a_copy_of_its_segment_is_no_frame()
    {
        AppendFrames(3, length: 100);
        var (end, intact) = (Log.View.End, Tail);
        byte[] bounds = DataFiles.Read(DataFiles.Bounds(Root));
        Log.Replace([LogRows.After(Tail, DataFiles.Read(Log.View.Last.File.Path).AsMemory(0, (int)end))], Tail, raft: null);
        Log.Close();
        // A power failure has lost the head of that frame.
        DataFiles.Write(DataFiles.Bounds(Root), 0, bounds);
        DataFiles.Write(DataFiles.Segments(Root)[0], end, new byte[Frame.HeaderLength]);

        Reopen();

        Assert.Equal(intact, Log.ReadTail());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Start_deletes_a_segment_whose_first_frame_is_torn(bool isPredecessorTorn)
    {
        byte[] bounds = DataFiles.Read(DataFiles.Bounds(Root));
        AppendFrames(2);
        string first = Log.View.Last.File.Path;
        byte[] content = DataFiles.Read(first);
        Append([20_000]);
        Log.Close();
        DataFiles.Write(DataFiles.Bounds(Root), 0, bounds);
        DataFiles.Write(first, 0, content);
        string torn = DataFiles.DamageLog(Root, Rows[^1].Body.Span[^100..]);
        Rows.RemoveAt(2);
        if (isPredecessorTorn)
        {
            DataFiles.DamageLog(Root, Rows[1].Body.Span);
            Rows.RemoveAt(1);
        }

        Reopen();

        AssertRows(Log);
        Assert.False(File.Exists(torn));
    }

    [Fact]
    public async Task Bounds_cover_a_frame_soon_so_that_its_loss_is_damage()
    {
        Append([100]);
        long lost = Log.View.End;
        AppendFrames(5, length: 100);

        await Wait.UntilAsync(() =>
        {
            string killed = Copy();
            DataFiles.Write(DataFiles.Segments(killed)[0], lost, new byte[4096]);
            return Record.Exception(() => OpenCopy(killed).Close()) is LogCorruptException failure
                && failure.Message.EndsWith("rows or votes after position 1 are lost", StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task First_write_after_a_start_stores_the_trim_again_whose_flush_may_have_failed()
    {
        AppendFrames(3, length: 100);
        Reopen();
        byte[] durable = DataFiles.Read(DataFiles.Bounds(Root));
        await Log.TrimAsync(3, default);
        Reopen();
        byte[] cached = DataFiles.Read(DataFiles.Bounds(Root));

        Append([100]);

        // After a power failure, the disk lacks the slot of the trim.
        string cut = Copy();
        int slot = cached.AsSpan().CommonPrefixLength(durable) / 4096 * 4096;
        DataFiles.Write(DataFiles.Bounds(cut), slot, durable.AsSpan(slot, Math.Min(4096, durable.Length - slot)));
        await using var log = OpenCopy(cut);
        Assert.Equal(2, log.ReadLastTrimmed().Position);
    }

    [Fact]
    public void Newest_segment_is_missed_directly_after_its_first_append()
    {
        Append([20_000]);
        string killed = Copy();
        string newest = Path.Combine(killed, Path.GetRelativePath(Root, Log.View.Last.File.Path));
        File.Delete(newest);

        Assert.StartsWith($"{newest} is missing", Assert.Throws<LogCorruptException>(() => OpenCopy(killed)).Message);
    }

    [Fact]
    public async Task Damaged_history_is_reported_until_a_trim_passes_it()
    {
        AppendFrames(40);
        var (file, body) = DataFiles.FindInLog(Root, Rows[2].Body.Span)!.Value;
        DataFiles.Write(file, body - Frame.EntryLength, "no entry"u8);
        Reopen();

        Assert.Contains("position 3 is missing", Assert.Throws<LogCorruptException>(() => ReadAll(Log)).Message);
        Assert.Contains(file, Log.Damage);
        Assert.Equal(Rows[4..].Describe(), Log.Read(Rows[3].AsTail(), long.MaxValue, default).Describe());
        await Log.TrimAsync(firstKept: 4, default);
        await Log.TrimAsync(firstKept: 5, default);
        Assert.Null(Log.Damage);
        AssertRows(Log);
    }

    [Fact]
    public void Segment_from_a_copy_with_another_history_is_damage()
    {
        Append([100]);
        string copy = Copy();
        var other = OpenCopy(copy);
        other.Replace([LogRows.After(Tail, new byte[100])], Tail, raft: null);
        other.Close();
        Append([100]);
        AppendFrames(20);
        Log.Close();
        File.Copy(DataFiles.Segments(copy)[0], DataFiles.Segments(Root)[0], overwrite: true);
        Reopen();

        Assert.Throws<LogCorruptException>(() => Log.Read(default, long.MaxValue, default).Count());
    }

    [Fact]
    public void Rows_after_another_predecessor_stop_the_log()
    {
        Append([100]);
        var other = LogRows.After(default, "other").AsTail();

        var failure = Assert.Throws<LogCorruptException>(() => Log.Replace([LogRows.After(other, "next")], other, raft: null));

        Assert.IsType<LostRowsException>(failure.InnerException);
        Assert.Throws<LogCorruptException>(() => Log.ReadTail());
    }

    [Fact]
    public void Truncations_keep_no_room_that_the_retention_does_not_count()
    {
        Append([100]);
        for (int i = 0; i < 30; i++)
            Truncate(removed: 1, [100]);

        Assert.InRange(Log.FileBytes, 0, 2 * TestLog.SmallSegments.MaxSegmentLength);
    }

    [Fact]
    public async Task Scan_lends_each_body_until_the_next_row()
    {
        AppendFrames(12, length: 300_000);
        LogTail scanned = default;

        await foreach (var row in Log.ScanAsync(default, default))
            scanned = LogRows.After(scanned, row.Body).AsTail();

        Assert.Equal(Tail, scanned);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Readers_beside_a_writer_that_recycles_see_no_damage_and_no_wrong_row()
    {
        AppendFrames(1);
        long acknowledged = 1;
        var writing = Task.Run(async () =>
        {
            for (var tail = Tail; tail.Position < 4000;)
            {
                tail = await Log.AppendRowsAsync(tail, 1, bodyLength: tail.Position % 7 == 0 ? 9000 : 300);
                Volatile.Write(ref acknowledged, tail.Position);
                if (tail.Position % 100 == 0)
                    await Log.TrimAsync(tail.Position - 150, default);
            }
        });

        int[] reads = await Task.WhenAll(Task.Run(() => ReadUntilDone(isCommand: true)), Task.Run(() => ReadUntilDone(false)));

        await writing;
        Assert.All(reads, static count => Assert.InRange(count, 5, int.MaxValue));

        // Both readers verify the chain.
        int ReadUntilDone(bool isCommand)
        {
            int completed = 0;
            while (!writing.IsCompleted)
            {
                try
                {
                    long before = Volatile.Read(ref acknowledged);
                    using var stored = IStoredLog.Open(Root, isInUse: true);
                    var rows = isCommand ? stored.Read(stored.ReadLastTrimmed(), long.MaxValue, default) : ReadAll(Log);
                    Assert.InRange(rows.Last().Position, before, long.MaxValue);
                    completed++;
                }
                catch (LogHistoryChangedException)
                {
                    // The writer has trimmed the next row.
                }
            }
            return completed;
        }
    }

    private long FindFirstOfLast(long bytes, int trimmed)
    {
        int first = Rows.Count;
        for (int i = Rows.Count - 1; i >= trimmed && (bytes -= Rows[i].Body.Length) >= 0; i--)
            first = i + 1;
        return Math.Max(1, first);
    }
}
