using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Messages;
using Coordination.Protocol;

namespace Coordination.Ensemble.Transport;

/// <summary>Decodes the frames of a connection, joins the chunks of long messages, and notices those that arrive slowly.</summary>
/// <remarks>A chunk is a frame with <see cref="MessageCodec.ChunkMark"/>, whether it is the last one, and bytes of the message.
/// Whole messages can come between the chunks of one.</remarks>
internal sealed class MessageReader(FrameStream frames, MemberId from, MemberId to, TimeProvider time) : IDisposable
{
    private const int ChunkHeaderLength = 2;
    private const int UsualJoinedLength = 1 << 20;

    private JuteBuffer? _joined;
    // How many bytes of the incomplete message had arrived at the last call, and when it began or was last noticed.
    private int _arrived;
    private long _noticed;

    /// <summary>Adds the messages that have arrived, and a <see cref="TransitNotice"/> if one is due.</summary>
    /// <exception cref="MalformedRecordException">A message is malformed or too long.</exception>
    public void Take(List<Message> messages)
    {
        while (frames.TryTake(FrameStream.MaxLength, out var frame))
        {
            if (frame.Span is [MessageCodec.ChunkMark, var isLast, .. var bytes])
                Join(bytes, isLast != 0, messages);
            else if (!frame.IsEmpty)
                Add(frame.Span, messages);
        }
        if (FindNotice() is { } notice)
            messages.Add(notice);
    }

    public void Dispose() => _joined?.Dispose();

    private void Add(ReadOnlySpan<byte> message, List<Message> messages)
    {
        messages.Add(MessageCodec.Read(message, from, to));
        if (_joined is null)
            _arrived = 0;
    }

    private void Join(ReadOnlySpan<byte> bytes, bool isLast, List<Message> messages)
    {
        _joined ??= new JuteBuffer(UsualJoinedLength);
        if (_joined.Length + bytes.Length > FrameStream.MaxLength)
            throw new MalformedRecordException($"the chunks of a message exceed {FrameStream.MaxLength} bytes");
        _joined.WriteRaw(bytes);
        if (!isLast)
            return;
        using var whole = _joined;
        _joined = null;
        Add(whole.WrittenSpan, messages);
    }

    private TransitNotice? FindNotice()
    {
        var rest = frames.Incomplete;
        if (rest is [MessageCodec.ChunkMark, ..])
            rest = rest[Math.Min(rest.Length, ChunkHeaderLength)..];
        else if (_joined is not null)
            rest = [];
        int earlier = _arrived;
        _arrived = (_joined?.Length ?? 0) + rest.Length;
        if (_arrived == earlier)
            return null;
        if (earlier > 0 && time.GetElapsedTime(_noticed) < TransitNotice.MinDuration)
            return null;
        _noticed = time.GetTimestamp();
        return earlier == 0 ? null : MessageCodec.ReadStart(_joined is null ? rest : _joined.WrittenSpan, from, to);
    }
}
