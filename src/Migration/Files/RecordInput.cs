using System.Buffers.Binary;

namespace Coordination.Migration.Files;

/// <summary>Reads a file of records in chunks, and computes the checksum of what was read.</summary>
internal sealed class RecordInput(Stream stream, string name, int bufferSize = 64 << 10) : IDisposable
{
    private byte[] _buffer = new byte[bufferSize];
    private int _start;
    private int _end;
    private int _summed;
    private long _offset;
    private Adler32 _checksum = new();

    /// <summary>The number of bytes that were taken.</summary>
    public long Position => _offset + _start;

    /// <summary>The checksum of all bytes that were taken.</summary>
    public uint Checksum
    {
        get
        {
            AddToChecksum();
            return _checksum.Value;
        }
    }

    /// <summary>Returns the next bytes without taking them; fewer at the end of the file. They are valid until the next
    /// call.</summary>
    /// <exception cref="DamagedFileException">The file cannot be decompressed.</exception>
    public ReadOnlySpan<byte> Peek(int length)
    {
        while (_end - _start < length && Fill())
            continue;
        return _buffer.AsSpan(_start, Math.Min(length, _end - _start));
    }

    /// <summary>Takes the next bytes. They are valid until the next call.</summary>
    /// <exception cref="DamagedFileException">The file ends before.</exception>
    public ReadOnlySpan<byte> Take(int length)
    {
        var bytes = PeekAll(length);
        _start += length;
        return bytes;
    }

    public int TakeInt() => BinaryPrimitives.ReadInt32BigEndian(Take(sizeof(int)));

    public long TakeLong() => BinaryPrimitives.ReadInt64BigEndian(Take(sizeof(long)));

    /// <summary>Takes a <c>buffer</c> or a <c>ustring</c>; empty for null.</summary>
    public ReadOnlySpan<byte> TakeBuffer()
    {
        int length = PeekLength(0);
        return Take(sizeof(int) + length)[sizeof(int)..];
    }

    /// <summary>Returns the length of the <c>buffer</c> at a distance from the next byte; 0 for null.</summary>
    /// <exception cref="DamagedFileException">The length is invalid, or the file ends before.</exception>
    public int PeekLength(int distance)
    {
        int length = BinaryPrimitives.ReadInt32BigEndian(PeekAll(distance + sizeof(int))[distance..]);
        // Twice the sum of two lengths must not overflow.
        return length is >= -1 and < 1 << 28 ? Math.Max(length, 0) : throw Damaged($"a field has the length {length}");
    }

    public DamagedFileException Damaged(string reason, Exception? cause = null) => new(name, Position, reason, cause);

    public void Dispose() => stream.Dispose();

    private ReadOnlySpan<byte> PeekAll(int length)
    {
        var bytes = Peek(length);
        return bytes.Length == length ? bytes : throw Damaged($"the file ends {length - bytes.Length} bytes too early");
    }

    private bool Fill()
    {
        if (_end == _buffer.Length)
        {
            // The buffer grows with the content, so that a damaged length allocates no memory.
            if (_start == 0)
                Array.Resize(ref _buffer, _buffer.Length * 2);
            else
                MoveToStart();
        }
        try
        {
            int read = stream.Read(_buffer, _end, _buffer.Length - _end);
            _end += read;
            return read > 0;
        }
        catch (InvalidDataException e)
        {
            throw Damaged($"it cannot be decompressed: {e.Message}", e);
        }
    }

    private void MoveToStart()
    {
        AddToChecksum();
        _buffer.AsSpan(_start.._end).CopyTo(_buffer);
        _offset += _start;
        _end -= _start;
        _start = _summed = 0;
    }

    private void AddToChecksum()
    {
        _checksum.Add(_buffer.AsSpan(_summed.._start));
        _summed = _start;
    }
}
