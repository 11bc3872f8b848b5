using System.Buffers;
using System.Buffers.Binary;
using Coordination.Engine;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>Splits what a connection has sent into frames: an int length, then that many bytes.</summary>
internal ref struct FrameSplitter
{
    private const int LengthBytes = 4;

    private readonly int _maxFrameLength;
    private ReadOnlySequence<byte> _left;
    private ReadOnlySpan<byte> _first;
    // A rented array for the frame that spans segments.
    private Payload _copy;

    public FrameSplitter(ReadOnlySequence<byte> input, int maxFrameLength)
    {
        _left = input;
        _first = input.FirstSpan;
        _maxFrameLength = maxFrameLength;
    }

    /// <summary>Where the first frame starts that was not taken.</summary>
    public readonly SequencePosition Position => _left.GetPosition(_left.FirstSpan.Length - _first.Length);

    /// <summary>How many frames were taken.</summary>
    public int Taken { get; private set; }

    /// <summary>The length of the frame that <see cref="TryPeek"/> has found incomplete; 0 if that is unknown, too.</summary>
    public int IncompleteLength { get; private set; }

    /// <summary>Looks at the next frame without taking it.</summary>
    /// <param name="frame">The frame without its length. It is valid until the next call, or <see cref="Dispose"/>.</param>
    /// <returns>False if it is incomplete.</returns>
    /// <exception cref="FrameLengthException">The length is negative or beyond the limit.</exception>
    public bool TryPeek(out ReadOnlySpan<byte> frame)
    {
        if (_first.Length < LengthBytes)
            return TryPeekAcrossSegments(out frame);
        int length = BinaryPrimitives.ReadInt32BigEndian(_first);
        if ((uint)length > (uint)_maxFrameLength)
            throw new FrameLengthException(length, _maxFrameLength);
        if (_first.Length - LengthBytes < length)
            return TryPeekAcrossSegments(out frame);
        frame = _first.Slice(LengthBytes, length);
        return true;
    }

    /// <summary>Consumes the frame that <see cref="TryPeek"/> returned.</summary>
    public void Take(int length)
    {
        Taken++;
        if (_first.Length >= LengthBytes + length)
        {
            _first = _first[(LengthBytes + length)..];
            return;
        }
        _left = _left.Slice(_left.GetPosition(LengthBytes + length, Position));
        _first = _left.FirstSpan;
    }

    public void Dispose()
    {
        Payload.Release(ref _copy);
        _copy = default;
    }

    private bool TryPeekAcrossSegments(out ReadOnlySpan<byte> frame)
    {
        frame = default;
        var rest = _left.Slice(Position);
        if (rest.Length < LengthBytes)
            return false;
        Span<byte> prefix = stackalloc byte[LengthBytes];
        rest.Slice(0, LengthBytes).CopyTo(prefix);
        int length = BinaryPrimitives.ReadInt32BigEndian(prefix);
        if ((uint)length > (uint)_maxFrameLength)
            throw new FrameLengthException(length, _maxFrameLength);
        if (rest.Length - LengthBytes < length)
        {
            IncompleteLength = length;
            return false;
        }
        Dispose();
        _copy = Payload.Allocate(length);
        rest.Slice(LengthBytes, length).CopyTo(_copy.Writable);
        frame = _copy.Span;
        return true;
    }
}

/// <summary>The length of a frame is negative or above the limit, so the start of the next frame is unknown.</summary>
internal sealed class FrameLengthException(int length, int maximum)
    : Exception($"invalid frame length {length}; the maximum is {maximum} bytes");
