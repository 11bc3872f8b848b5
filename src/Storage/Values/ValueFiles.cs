using Coordination.Storage.Sqlite;
using Microsoft.Win32.SafeHandles;

namespace Coordination.Storage.Values;

/// <summary>Writes, recycles and deletes the value files of one log. <see cref="LogValues"/> says what is referenced.</summary>
/// <remarks>
/// <para>Each used file but the last was filled to <see cref="ValueFileOptions.FileLength"/> with no gaps but padding. It is
/// at most a quarter longer than its content. Only the first can have lost references. That bounds their space.</para>
/// <para>Only <see cref="Bytes"/> and <see cref="DeleteSpares"/> are thread-safe.</para>
/// </remarks>
internal sealed class ValueFiles : IDisposable
{
    // A power loss can damage all of a block that is being written, so no two appends share one.
    private const int BlockSize = 4096;

    private static readonly byte[] _padding = new byte[BlockSize];

    private readonly string _folder;
    private readonly string _prefix;
    private readonly ValueFileOptions _options;
    // In the order of their rows.
    private readonly List<ValueFile> _used = [];
    private readonly Queue<ValueFile> _spare = [];
    private readonly Lock _spareGate = new();
    // The last used file, or null.
    private SafeFileHandle? _handle;
    // False at a start, because a killed process can have created a file without flushing the folder.
    private bool _areNamesDurable;
    private long _lastNumber;
    private long _bytes;

    /// <summary>Finds the files with a prefix, and changes none. All count as used until <see cref="Assign"/>.</summary>
    public ValueFiles(string folder, string prefix, ValueFileOptions options)
    {
        (_folder, _prefix, _options) = (folder, prefix, options);
        foreach (string name in ValueFileNames.List(folder).Where(name => name.StartsWith(prefix, StringComparison.Ordinal)))
        {
            var file = new ValueFile(folder, name);
            RecordLength(file, new FileInfo(file.Path).Length);
            _used.Add(file);
            _lastNumber = ValueFileNames.NumberOf(name);
        }
    }

    /// <summary>The length of all files, including spare ones.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Takes the durable references as the only ones. The next append follows the last of them.</summary>
    public void Assign(Dictionary<string, FileUse> uses)
    {
        CloseFile();
        foreach (var file in _used)
        {
            var use = uses.GetValueOrDefault(file.Name);
            (file.End, file.LastPosition) = (ToBlocks(use.End), use.LastPosition);
        }
        _used.Sort(static (one, other) => one.LastPosition.CompareTo(other.LastPosition));
        Release(through: 0);
    }

    /// <summary>Makes files spare after the references up to a position were durably deleted.</summary>
    public void Release(long through)
    {
        while (_used is [var first, ..] && first.LastPosition <= through)
            MakeSpare(first);
    }

    /// <summary>Adds up the files whose last reference is from a position to the one before another.</summary>
    public long Measure(long first, long end) =>
        _used.Where(file => file.LastPosition >= first && file.LastPosition < end).Sum(static file => file.Length);

    /// <summary>Returns the space of surplus files, and of long ends without a reference.</summary>
    public void Shrink()
    {
        DeleteSpares(kept: _options.MaxSpareFiles);
        lock (_spareGate)
        {
            foreach (var file in _used.Concat(_spare))
                Cut(file, Math.Max(file.End, ToBlocks(_options.FileLength * 5L / 4)));
        }
    }

    /// <summary>Makes bodies durable. They count as referenced from now on.</summary>
    /// <returns>Their references; none if there is no room, or if the file cannot be opened.</returns>
    /// <exception cref="IOException">A write or a flush has failed, so the log must not be used any more.</exception>
    public ValueReference[] Write(IReadOnlyList<LogRow> rows)
    {
        var file = _used is [.., var last] && last.End < _options.FileLength ? last : BeginFile();
        var references = new ValueReference[rows.Count];
        var buffers = new ReadOnlyMemory<byte>[rows.Count + 1];
        long end = file.End;
        for (int i = 0; i < rows.Count; i++)
        {
            buffers[i] = rows[i].Body;
            references[i] = new ValueReference(rows[i].Position, file.Name, end, buffers[i].Length);
            end += buffers[i].Length;
        }
        // For a part of a block, the kernel would first read the rest from the disk.
        buffers[^1] = _padding.AsMemory(0, (int)(ToBlocks(end) - end));
        end = ToBlocks(end);
        try
        {
            _handle ??= Open(file);
            RecordLength(file, Math.Max(file.Length, end));
            RandomAccess.Write(_handle, buffers, file.End);
        }
        catch (Exception failure) when (
            failure is FileNotFoundException || FileErrors.IsDiskFull(failure) || FileErrors.IsInaccessible(failure))
        {
            AbandonWrite(file);
            return [];
        }
        DiskSync.FlushData(_handle, file.Path);
        (file.End, file.LastPosition) = (end, rows[^1].Position);
        return references;
    }

    /// <returns>Whether a file was deleted. One that cannot be deleted stays spare.</returns>
    public bool DeleteSpares(int kept = 0)
    {
        lock (_spareGate)
        {
            int before = _spare.Count;
            for (int surplus = before - kept; surplus > 0; surplus--)
            {
                var file = _spare.Dequeue();
                try
                {
                    Delete(file);
                }
                catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
                {
                    _spare.Enqueue(file);
                }
            }
            return _spare.Count < before;
        }
    }

    /// <summary>Deletes all files durably. The log has no references.</summary>
    /// <exception cref="LogUnavailableException">A file may remain.</exception>
    public void DeleteAll()
    {
        Release(long.MaxValue);
        try
        {
            lock (_spareGate)
            {
                while (_spare.Count > 0)
                {
                    Delete(_spare.Peek());
                    _spare.Dequeue();
                }
            }
            DiskSync.FlushFolder(_folder);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new LogUnavailableException($"the value files in {_folder} cannot be deleted: {failure.Message}", failure);
        }
    }

    public void Dispose()
    {
        CloseFile();
        // The next owner of the folder recycles them, so a late measurement of the disk must not delete them.
        lock (_spareGate)
            _spare.Clear();
    }

    private static long ToBlocks(long bytes) => (bytes + BlockSize - 1) / BlockSize * BlockSize;

    private static SafeFileHandle OpenToWrite(ValueFile file) =>
        File.OpenHandle(file.Path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);

    // A recycled file keeps its name. That needs no flush of the folder, and works on Windows while a reader has the file open.
    private ValueFile BeginFile()
    {
        CloseFile();
        lock (_spareGate)
            _used.Add(_spare.Count > 0 ? _spare.Dequeue() : new ValueFile(_folder, $"{_prefix}{++_lastNumber}"));
        return _used[^1];
    }

    private SafeFileHandle Open(ValueFile file)
    {
        if (file.Length == 0)
        {
            _areNamesDurable = false;
            PrivateFiles.CreateEmpty(file.Path);
        }
        PrivateFiles.CopyMode(Path.Combine(_folder, LogFile.Name), file.Path);
        if (!_areNamesDurable)
            DiskSync.FlushFolder(_folder);
        _areNamesDurable = true;
        return OpenToWrite(file);
    }

    // log.db takes the append, and needs the room. On a copy-on-write file system, even a recycled file can lack it.
    private void AbandonWrite(ValueFile file)
    {
        if (file.End == 0)
            MakeSpare(file);
        else
            Cut(file, file.End);
        DeleteSpares();
    }

    private void MakeSpare(ValueFile file)
    {
        if (file == _used[^1])
            CloseFile();
        _used.Remove(file);
        (file.End, file.LastPosition) = (0, 0);
        lock (_spareGate)
            _spare.Enqueue(file);
    }

    private void Cut(ValueFile file, long length)
    {
        if (file.Length <= length)
            return;
        try
        {
            using var handle = OpenToWrite(file);
            RandomAccess.SetLength(handle, length);
            RecordLength(file, length);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Only space is lost, and the next trim tries again.
        }
    }

    private void Delete(ValueFile file)
    {
        File.Delete(file.Path);
        RecordLength(file, 0);
    }

    private void RecordLength(ValueFile file, long length)
    {
        Interlocked.Add(ref _bytes, length - file.Length);
        file.Length = length;
    }

    private void CloseFile()
    {
        _handle?.Dispose();
        _handle = null;
    }

    private sealed class ValueFile(string folder, string name)
    {
        public string Name { get; } = name;

        public string Path { get; } = System.IO.Path.Combine(folder, name);

        public long Length { get; set; }

        /// <summary>Where the next append begins. Invariant: no reference, not even an uncommitted one, ends after it.</summary>
        public long End { get; set; }

        public long LastPosition { get; set; }
    }
}
