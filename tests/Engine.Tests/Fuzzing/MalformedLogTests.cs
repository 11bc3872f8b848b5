using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Protocol;

namespace Coordination.Engine.Tests.Fuzzing;

public sealed class MalformedLogTests
{
    private static readonly EntryHeader s_header = new(1, 0, 0, 0);

    [Fact]
    public void Reader_rejects_unsupported_format_level()
    {
        Assert.Throws<MalformedRecordException>(() => new BatchReader(new byte[] { LogFormat.MaxLevel + 1, 0, 0, 0, 0 }));
        Assert.Throws<MalformedRecordException>(() => new BatchReader(new byte[5]));
        Assert.Throws<MalformedRecordException>(() => new BatchReader(default));
    }

    [Fact]
    public void Reader_rejects_negative_entry_count() =>
        Assert.Throws<MalformedRecordException>(() => new BatchReader(new byte[] { 1, 0xff, 0xff, 0xff, 0xff }));

    [Fact]
    public void Reader_rejects_missing_entries() => AssertMalformed(new byte[] { 1, 0, 0, 0, 1 });

    [Fact]
    public void Reader_rejects_bytes_after_last_entry() => AssertMalformed(new byte[] { 1, 0, 0, 0, 0, 7 });

    [Fact]
    public void Reader_rejects_unknown_change_kind() => AssertMalformed(Body(buffer => buffer.WriteByte(99)));

    [Fact]
    public void Reader_rejects_negative_length() => AssertMalformed(Body(buffer =>
    {
        buffer.WriteByte((byte)EntryKind.Delete);
        buffer.WriteInt(-2);
    }));

    [Fact]
    public void Reader_rejects_negative_change_count() => AssertMalformed(Body(buffer =>
    {
        buffer.WriteByte((byte)EntryKind.Multi);
        buffer.WriteInt(-1);
        buffer.WriteInt(0);
    }));

    [Fact]
    public void Reader_rejects_missing_changes() => AssertMalformed(Body(buffer =>
    {
        buffer.WriteByte((byte)EntryKind.Multi);
        buffer.WriteInt(int.MaxValue);
        buffer.WriteInt(0);
    }));

    [Fact]
    public void Reader_rejects_bytes_after_last_change() => AssertMalformed(Body(buffer =>
    {
        buffer.WriteByte((byte)EntryKind.Multi);
        buffer.WriteInt(0);
        buffer.WriteBuffer("left"u8);
    }));

    [Fact]
    public void Reader_rejects_nested_multi() => AssertMalformed(Nested(2));

    // A recursive reader without a limit would overflow the stack.
    [Fact]
    public void Reader_rejects_deeply_nested_multis() => AssertMalformed(Nested(200_000));

    [Fact]
    public void CheckpointBuilder_rejects_malformed_list() => Assert.Throws<MalformedRecordException>(
        () => new CheckpointBuilder(Genesis.State).Fold(1, 1, Nested(200_000)));

    private static void AssertMalformed(ReadOnlyMemory<byte> body) => Assert.Throws<MalformedRecordException>(() =>
    {
        var reader = new BatchReader(body);
        while (reader.TryRead(out var entry))
        {
            foreach (var item in entry.Change.Items)
                Assert.NotEqual(default, item.Kind);
        }
    });

    [Theory]
    [InlineData(new byte[] { 14, 0, 0 })] // the number 0
    [InlineData(new byte[] { 14, 3, 3 })] // the first open number is 0
    [InlineData(new byte[] { 14, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0 })] // a number of more than nine bytes
    [InlineData(new byte[] { 14, 3, 1 })] // no change follows
    [InlineData(new byte[] { 14, 3, 1, 14, 3, 1 })] // another number follows
    [InlineData(new byte[] { 5, 0, 0, 0, 1, 0, 0, 0, 3, 14, 3, 1 })] // in a multi
    public void Reader_rejects_misplaced_or_invalid_write_number(byte[] change) =>
        AssertMalformed(Body(buffer => buffer.WriteRaw(change)));

    [Theory]
    [InlineData(new byte[] { 15, 0, 11, 0, 0, 0, 1 })] // empty
    [InlineData(new byte[] { 15, 7, 0, 11, 0, 0, 0, 1 })] // longer than the row
    [InlineData(new byte[] { 15, 0x81, 0x80, 0x80, 0x80, 0x10, 0, 11, 0, 0, 0, 1 })] // a length of 2^32 + 1
    [InlineData(new byte[] { 15, 1, 0 })] // no change follows
    [InlineData(new byte[] { 15, 1, 0, 15, 1, 0, 11, 0, 0, 0, 1 })] // another origin follows
    [InlineData(new byte[] { 14, 3, 1, 15, 1, 0, 11, 0, 0, 0, 1 })] // after the number of the write
    [InlineData(new byte[] { 5, 0, 0, 0, 1, 0, 0, 0, 8, 15, 1, 0, 11, 0, 0, 0, 1 })] // in a multi
    public void Reader_rejects_misplaced_or_invalid_origin(byte[] change) =>
        AssertMalformed(Body(buffer => buffer.WriteRaw(change)));

    private static byte[] Nested(int depth) => Body(buffer =>
    {
        const int Head = 9;
        for (int left = depth - 1; left >= 0; left--)
        {
            buffer.WriteByte((byte)EntryKind.Multi);
            buffer.WriteInt(left > 0 ? 1 : 0);
            buffer.WriteInt(left * Head);
        }
    });

    private static byte[] Body(Action<JuteBuffer> change)
    {
        using var buffer = new JuteBuffer();
        buffer.WriteByte(LogFormat.InitialLevel);
        buffer.WriteInt(1);
        buffer.WriteLong(s_header.Zxid);
        buffer.WriteLong(s_header.Time);
        buffer.WriteLong(s_header.SessionId);
        buffer.WriteInt(s_header.Cxid);
        change(buffer);
        return buffer.WrittenSpan.ToArray();
    }
}
