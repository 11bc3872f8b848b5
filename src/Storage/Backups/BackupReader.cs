using System.Buffers.Binary;
using System.Collections.Frozen;
using System.Security.Cryptography;
using Coordination.Engine.Checkpoint;
using Coordination.Protocol;

namespace Coordination.Storage.Backups;

/// <summary>Reads a backup block by block, and checks it.</summary>
/// <remarks>What it returns is only certain to be complete after the last block.</remarks>
internal sealed class BackupReader : IDisposable
{
    private readonly Stream _source;
    private readonly string _name;
    private readonly Stream? _copy;
    private readonly RegularFlush _flush;
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly byte[] _blockHeader = new byte[BackupFormat.BlockHeaderLength];
    private BackupHeader? _header;
    private long _number;
    private BackupCounts _read;

    private BackupReader(Stream source, string name, Stream? copy)
    {
        _source = source;
        _name = name;
        _copy = copy;
        _flush = new RegularFlush(copy);
    }

    public BackupHeader Header => _header!;

    /// <summary>How many bytes were read.</summary>
    public long Position { get; private set; }

    /// <summary>The numbers in the backup. Only valid after the last block.</summary>
    public BackupCounts Counts { get; private set; }

    /// <summary>What the client of the backup could not read; null if nothing. Only valid after the last block.</summary>
    public string? Omission { get; private set; }

    /// <summary>Reads the beginning.</summary>
    /// <param name="source">The backup, which the caller disposes.</param>
    /// <param name="name">The name of the file, for messages.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <param name="copy">Receives all bytes that are read; null for none.</param>
    /// <exception cref="InvalidBackupException">The stream does not begin with a backup of a supported version.</exception>
    public static async Task<BackupReader> OpenAsync(
        Stream source, string name, CancellationToken cancellationToken, Stream? copy = null)
    {
        var reader = new BackupReader(source, name, copy);
        try
        {
            await reader.ReadHeaderAsync(cancellationToken);
            return reader;
        }
        catch
        {
            reader.Dispose();
            throw;
        }
    }

    /// <exception cref="InvalidBackupException">The backup is incomplete or damaged.</exception>
    public static async Task VerifyAsync(string file, CancellationToken cancellationToken)
    {
        await using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete);
        using var backup = await OpenAsync(stream, file, cancellationToken);
        while (await backup.SkipAsync(cancellationToken))
        {
        }
    }

    /// <summary>Reads the next block.</summary>
    /// <returns>Null after the end, when the whole backup is checked.</returns>
    /// <exception cref="InvalidBackupException">The backup is incomplete or damaged.</exception>
    public async ValueTask<BackupRows?> ReadAsync(CancellationToken cancellationToken)
    {
        long start = Position;
        var (kind, payload) = await ReadBlockAsync(cancellationToken);
        try
        {
            switch (kind)
            {
                case BackupBlockKind.Znodes:
                    var znodes = ReadZnodes(payload);
                    _read = _read with
                    {
                        Znodes = _read.Znodes + znodes.Count,
                        DataBytes = _read.DataBytes + znodes.Sum(static znode => (long)znode.Data.GetValueOrDefault().Length),
                    };
                    return new BackupRows(znodes, FrozenDictionary<string, long>.Empty);
                case BackupBlockKind.Counters:
                    var counters = ReadCounters(payload);
                    _read = _read with { Counters = _read.Counters + counters.Count };
                    return new BackupRows([], counters);
                case BackupBlockKind.Sessions:
                    return new BackupRows([], FrozenDictionary<string, long>.Empty) { Sessions = ReadSessions(payload) };
                case BackupBlockKind.Omission:
                    Omission = new JuteReader(payload).ReadString();
                    return new BackupRows([], FrozenDictionary<string, long>.Empty);
                case BackupBlockKind.End:
                    ReadEnd(payload, start);
                    await CheckEndAsync(cancellationToken);
                    return null;
                default:
                    throw Damaged(start, $"has the unknown kind {(byte)kind}");
            }
        }
        catch (MalformedRecordException e)
        {
            throw Damaged(start, $"cannot be decoded: {e.Message}");
        }
    }

    /// <summary>Reads the next block without its rows.</summary>
    /// <returns>False after the end, when the whole backup is checked.</returns>
    /// <exception cref="InvalidBackupException">The backup is incomplete or damaged.</exception>
    public async ValueTask<bool> SkipAsync(CancellationToken cancellationToken)
    {
        long start = Position;
        var (kind, payload) = await ReadBlockAsync(cancellationToken);
        if (kind == BackupBlockKind.Omission)
            Omission = new JuteReader(payload).ReadString();
        if (kind != BackupBlockKind.End)
            return true;
        ReadEnd(payload, start);
        await CheckEndAsync(cancellationToken);
        return false;
    }

    public void Dispose() => _hash.Dispose();

    private async Task ReadHeaderAsync(CancellationToken cancellationToken)
    {
        byte[] magic = new byte[BackupFormat.Magic.Length];
        if (await ReadAsync(magic, cancellationToken) < magic.Length || !magic.AsSpan().SequenceEqual(BackupFormat.Magic))
            throw new InvalidBackupException($"{_name} is not a backup of a coordination service");
        _hash.AppendData(magic);
        var (kind, payload) = await ReadBlockAsync(cancellationToken);
        try
        {
            var record = new JuteReader(payload);
            int version = record.ReadInt();
            if (kind != BackupBlockKind.Header || version != BackupFormat.Version)
            {
                throw new InvalidBackupException(
                    $"{_name} has version {version} of the format; this program supports version {BackupFormat.Version}");
            }
            _header = ReadHeader(ref record);
        }
        catch (Exception e) when (e is MalformedRecordException or ArgumentOutOfRangeException)
        {
            throw Damaged(magic.Length, $"cannot be decoded: {e.Message}");
        }
    }

    private static BackupHeader ReadHeader(ref JuteReader record)
    {
        var origin = (BackupOrigin)record.ReadInt();
        var time = DateTimeOffset.FromUnixTimeMilliseconds(record.ReadLong());
        long zxid = record.ReadLong();
        int epoch = record.ReadInt();
        int formatLevel = record.ReadInt();
        long position = record.ReadLong();
        var checksum = new UInt128((ulong)record.ReadLong(), (ulong)record.ReadLong());
        var header = new BackupHeader(new CheckpointState(position, zxid, checksum, epoch, formatLevel), time, origin);
        List<FailoverGap> failovers = [];
        while (record.Remaining > 0)
            failovers.Add(new FailoverGap(record.ReadLong(), record.ReadLong()));
        return failovers.Count == 0 ? header : header with { Failovers = failovers };
    }

    private async ValueTask<(BackupBlockKind Kind, byte[] Payload)> ReadBlockAsync(CancellationToken cancellationToken)
    {
        long start = Position;
        await FillAsync(_blockHeader, cancellationToken);
        var kind = (BackupBlockKind)_blockHeader[0];
        int length = BinaryPrimitives.ReadInt32BigEndian(_blockHeader.AsSpan(1));
        int checksum = BinaryPrimitives.ReadInt32BigEndian(_blockHeader.AsSpan(5));
        if (length is < 0 or > BackupFormat.MaxBlockLength)
            throw Damaged(start, $"has the impossible length {length}");
        byte[] payload = GC.AllocateUninitializedArray<byte>(length);
        await FillAsync(payload, cancellationToken);
        if (checksum != BackupFormat.ChecksumOf(_number++, kind, payload))
            throw Damaged(start, "does not match its checksum");
        if (kind != BackupBlockKind.End)
        {
            _hash.AppendData(_blockHeader);
            _hash.AppendData(payload);
        }
        return (kind, payload);
    }

    private async ValueTask FillAsync(byte[] bytes, CancellationToken cancellationToken)
    {
        if (await ReadAsync(bytes, cancellationToken) < bytes.Length)
            throw new InvalidBackupException($"{_name} is incomplete: it ends after {Position} bytes, before the end of the backup");
    }

    private async ValueTask<int> ReadAsync(byte[] bytes, CancellationToken cancellationToken)
    {
        // Reading from a pipe, or writing to one, cannot be cancelled.
        int length = await _source.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellationToken)
            .AsTask().WaitAsync(cancellationToken);
        Position += length;
        if (_copy is not null)
        {
            await _copy.WriteAsync(bytes.AsMemory(0, length), cancellationToken).AsTask().WaitAsync(cancellationToken);
            _flush.Written(length);
        }
        return length;
    }

    private async Task CheckEndAsync(CancellationToken cancellationToken)
    {
        if (await ReadAsync(new byte[1], cancellationToken) != 0)
            throw new InvalidBackupException($"{_name} is damaged: the backup ends at byte {Position - 1}, but the file does not");
    }

    private static List<ZnodeChange> ReadZnodes(byte[] payload)
    {
        var znodes = new List<ZnodeChange>();
        var record = new JuteReader(payload);
        while (record.Remaining > 0)
        {
            znodes.Add(new ZnodeChange
            {
                Kind = ZnodeChangeKind.Add,
                DataSet = true,
                AclSet = true,
                PzxidSet = true,
                CreatedChildrenSet = true,
                Path = ReadBuffer(payload, ref record) ?? throw new MalformedRecordException("a path is null"),
                Data = ReadBuffer(payload, ref record),
                Acl = ReadBuffer(payload, ref record).GetValueOrDefault(),
                Czxid = record.ReadLong(),
                Mzxid = record.ReadLong(),
                Pzxid = record.ReadLong(),
                Ctime = record.ReadLong(),
                Mtime = record.ReadLong(),
                Version = record.ReadInt(),
                Aversion = record.ReadInt(),
                CreatedChildren = record.ReadInt(),
                EphemeralOwner = record.ReadLong(),
            });
        }
        return znodes;
    }

    // Points into the block instead of copying.
    private static ReadOnlyMemory<byte>? ReadBuffer(byte[] payload, ref JuteReader record)
    {
        int length = record.ReadBuffer(out bool isNull).Length;
        // Without the cast, null would become empty memory.
        return isNull ? (ReadOnlyMemory<byte>?)null : payload.AsMemory(record.Position - length, length);
    }

    private static Dictionary<string, long> ReadCounters(byte[] payload)
    {
        var counters = new Dictionary<string, long>();
        var record = new JuteReader(payload);
        while (record.Remaining > 0)
            counters[record.ReadString()] = record.ReadLong();
        return counters;
    }

    private static List<BackupSession> ReadSessions(byte[] payload)
    {
        var sessions = new List<BackupSession>();
        var record = new JuteReader(payload);
        while (record.Remaining > 0)
            sessions.Add(new BackupSession(record.ReadLong(), record.ReadInt(), record.ReadBool()));
        return sessions;
    }

    private void ReadEnd(byte[] payload, long start)
    {
        var record = new JuteReader(payload);
        Counts = new BackupCounts(record.ReadLong(), record.ReadLong(), record.ReadLong());
        if ((_read != default && Counts != _read) || !record.Take(record.Remaining).SequenceEqual(_hash.GetCurrentHash()))
            throw Damaged(start, "does not match the blocks before it");
    }

    private InvalidBackupException Damaged(long position, string what) =>
        new($"{_name} is damaged: the block at byte {position} {what}");
}

/// <summary>Rows of a backup. Memory points into the block.</summary>
/// <param name="Znodes">Znodes, as <see cref="ZnodeChangeKind.Add"/>, parents first.</param>
/// <param name="Counters">Named counters.</param>
internal sealed record BackupRows(IReadOnlyCollection<ZnodeChange> Znodes, IReadOnlyDictionary<string, long> Counters)
{
    public IReadOnlyList<BackupSession> Sessions { get; init; } = [];
}
