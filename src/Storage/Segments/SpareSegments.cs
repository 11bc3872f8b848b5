using System.Collections.Concurrent;
using Coordination.Engine;
using Coordination.Storage.Disks;

namespace Coordination.Storage.Segments;

/// <summary>Provides the file of the next segment, if possible by recycling one that a trim has released. It is
/// thread-safe.</summary>
/// <remarks>A flush is fastest if the write has changed neither the length of its file nor its allocated blocks.</remarks>
internal sealed class SpareSegments(SegmentFolder folder, LogOptions options, long nextNumber)
{
    // What one trim releases under a steady load of large values.
    public const int MaxReleased = 24;
    // The flushes of the log wait behind those of a spare.
    private const int ZerosPerFlush = 1 << 20;

    private readonly ConcurrentQueue<(long Number, long Length)> _released = [];
    // Guards _nextNumber and _prepared, and is held while the file of that number is changed.
    private readonly Lock _gate = new();
    private long _nextNumber = nextNumber;
    private volatile Segment? _prepared;
    private volatile bool _isAwaited;

    /// <summary>The length of all spare files.</summary>
    public long Bytes => _released.Sum(static file => file.Length) + (_prepared?.Length ?? 0);

    /// <summary>Takes a closed file that the durable bounds no longer need.</summary>
    public void Release(long number, long length)
    {
        if (_released.Count < MaxReleased)
            _released.Enqueue((number, length));
        else
            TryDelete(number);
    }

    /// <summary>Prepares the next file, unless that is done or impossible.</summary>
    /// <param name="logBytes">The bytes that the log has received so far.</param>
    /// <param name="fills">Whether to write zeros, which allocates and caches each block. That doubles the written bytes, so it
    /// pays only for small frames.</param>
    public void Prepare(long logBytes, bool fills)
    {
        lock (_gate)
        {
            try
            {
                _prepared ??= Create(logBytes, fills);
            }
            catch (LogUnavailableException)
            {
                // The writer tries again when it needs the file.
            }
        }
    }

    /// <summary>Lets the writer put the first frame into the next file, whose name is durable.</summary>
    /// <exception cref="LogUnavailableException">There is no such file, or the frame did not fit on the disk.</exception>
    public Segment Begin(long logBytes, Action<Segment> writeFirstFrame)
    {
        _isAwaited = true;
        lock (_gate)
        {
            _isAwaited = false;
            _prepared ??= Create(logBytes, fills: false);
            var segment = _prepared;
            Invariant.Check(segment.Number == _nextNumber, "the spare has the number of another segment");
            try
            {
                writeFirstFrame(segment);
            }
            catch (LogUnavailableException)
            {
                // A later attempt in this file could complete the rejected frame.
                DeletePrepared();
                throw;
            }
            _prepared = null;
            _nextNumber++;
            return segment;
        }
    }

    /// <summary>Returns the space of all spare files to the file system.</summary>
    public void DeleteAll()
    {
        while (_released.TryDequeue(out var file))
            TryDelete(file.Number);
        lock (_gate)
            DeletePrepared();
    }

    /// <param name="hasFailed">Whether a failure can have left a frame in the prepared file.</param>
    public void Close(bool hasFailed)
    {
        _isAwaited = true;
        lock (_gate)
        {
            _prepared?.Dispose();
            // The next start would search it for frames.
            if (!hasFailed && _prepared is { } unused)
                TryDelete(unused.Number);
            _prepared = null;
        }
    }

    private void DeletePrepared()
    {
        if (_prepared is not { } segment)
            return;
        _prepared = null;
        segment.Dispose();
        try
        {
            File.Delete(segment.File.Path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new LogCorruptException($"{segment.File.Path} cannot be deleted: {failure.Message}") { IsSystemFailure = true };
        }
    }

    private Segment Create(long logBytes, bool fills)
    {
        long length = ChooseLength(logBytes);
        string path = folder.PathOf(_nextNumber);
        StoredFile? file = null;
        try
        {
            file = TryRecycle(path, length);
            if (file is null)
            {
                file = StoredFile.Create(path, length);
                file.SetLength(length);
            }
            var segment = new Segment(folder, _nextNumber, file);
            for (long offset = 0; fills && offset < segment.Length && !_isAwaited; offset += ZerosPerFlush)
            {
                file.WriteZeros(offset, Math.Min(segment.Length, offset + ZerosPerFlush));
                file.Flush();
            }
            folder.Flush();
            return segment;
        }
        catch (Exception failure)
        {
            file?.Dispose();
            TryDelete(_nextNumber);
            if (failure is not (IOException or UnauthorizedAccessException or DataFolderException))
                throw;
            throw new LogUnavailableException($"{path} cannot be created: {failure.Message}", failure)
            {
                IsDiskFull = FileErrors.IsDiskFull(failure),
            };
        }
    }

    private StoredFile? TryRecycle(string path, long length)
    {
        while (_released.TryDequeue(out var file))
        {
            if (file.Length >= length / 2 && file.Length <= 2 * length)
            {
                DiskRename.Move(folder.PathOf(file.Number), path);
                return StoredFile.Open(path, FileAccess.ReadWrite);
            }
            TryDelete(file.Number);
        }
        return null;
    }

    // A new log stays small. On a small volume, a segment and its spare take a quarter of the margin.
    private long ChooseLength(long logBytes)
    {
        long length = logBytes / 2;
        try
        {
            if (DiskSpace.Measure(folder.Path) is { IsKnown: true } space)
                length = Math.Min(length, Math.Min(space.TrimLimit / 16, space.Available / 8));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The creation of the file shows whether the folder works.
        }
        return Math.Clamp(length, options.MinSegmentLength, options.MaxSegmentLength);
    }

    private void TryDelete(long number)
    {
        try
        {
            File.Delete(folder.PathOf(number));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The next start finds the file.
        }
    }
}
