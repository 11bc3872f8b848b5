using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;

namespace Coordination.Grains.GatewayPort;

/// <summary>The connection of an Orleans client as Orleans sees it: with checked headers, and in time slices.</summary>
/// <remarks>Orleans queues every message that it can read, and every response. Here, a flood waits in its sender's socket instead,
/// and so do the calls of a client that does not read its responses.</remarks>
internal sealed class GatewayPipe(PipeReader socket, ResponseWindow output, HeaderRewriter rewriter) : PipeReader, IDuplexPipe
{
    public const int MessagesPerSlice = 16;

    private const int MaxLength = int.MaxValue / 2;

    private readonly Pipe _checked = new(new PipeOptions(pauseWriterThreshold: 0, useSynchronizationContext: false));
    private readonly byte[] _start = new byte[HeaderRewriter.MaxStart];
    // The bytes of the current message that are still to be copied.
    private long _remaining;
    private int _slice = MessagesPerSlice;
    private bool _isIntroduced;

    public PipeReader Input => this;

    public PipeWriter Output => output;

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        ReadResult result;
        while (!TryRead(out result))
        {
            if (output.Flushing is { IsCompleted: false } flushing)
            {
                await flushing.WaitAsync(cancellationToken);
                _slice = 1;
            }
            else if (_slice == 0)
            {
                await Task.Yield();
                _slice = MessagesPerSlice;
            }
            var input = await socket.ReadAsync(cancellationToken);
            var rest = Copy(input.Buffer);
            bool needsMore = _slice > 0;
            socket.AdvanceTo(rest.Start, needsMore ? rest.End : rest.Start);
            if (input.IsCanceled || (input.IsCompleted && needsMore))
                await _checked.Writer.CompleteAsync();
            else
                await _checked.Writer.FlushAsync(cancellationToken);
        }
        return result;
    }

    public override bool TryRead(out ReadResult result) => _checked.Reader.TryRead(out result);

    public override void AdvanceTo(SequencePosition consumed) => _checked.Reader.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
        _checked.Reader.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => socket.CancelPendingRead();

    public override void Complete(Exception? exception = null)
    {
        _checked.Writer.Complete();
        _checked.Reader.Complete();
        socket.Complete(exception);
    }

    // Returns what is left for later.
    private ReadOnlySequence<byte> Copy(ReadOnlySequence<byte> input)
    {
        while (!input.IsEmpty && (_remaining > 0 || (_slice > 0 && TryBeginMessage(ref input))))
        {
            var part = input.Slice(0, Math.Min(input.Length, _remaining));
            foreach (var segment in part)
                _checked.Writer.Write(segment.Span);
            _remaining -= part.Length;
            input = input.Slice(part.End);
        }
        return input;
    }

    private bool TryBeginMessage(ref ReadOnlySequence<byte> input)
    {
        if (input.Length < HeaderRewriter.FramingLength)
            return false;
        input.Slice(0, HeaderRewriter.FramingLength).CopyTo(_start);
        long header = BinaryPrimitives.ReadUInt32LittleEndian(_start);
        long body = BinaryPrimitives.ReadUInt32LittleEndian(_start.AsSpan(sizeof(int)));
        long length = Math.Max(header, _isIntroduced ? body : 0);
        if (length > MaxLength)
            throw new InvalidDataException($"the header or body of a message has {length} bytes; the limit is {MaxLength}");
        if (!_isIntroduced)
        {
            // The introduction has only one length.
            _remaining = sizeof(int) + header;
            _isIntroduced = true;
            return true;
        }
        var start = _start.AsSpan(0, (int)Math.Min(_start.Length, HeaderRewriter.FramingLength + header));
        if (input.Length < start.Length)
            return false;
        input.Slice(0, start.Length).CopyTo(start);
        int replaced = rewriter.Rewrite(start, _checked.Writer);
        input = input.Slice(replaced);
        _remaining = HeaderRewriter.FramingLength + header + body - replaced;
        _slice--;
        return true;
    }
}
