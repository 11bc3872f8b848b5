using System.Security.Cryptography;
using Coordination.Engine.Checkpoint;
using Coordination.Protocol;

namespace Coordination.Storage.Backups;

/// <summary>Writes a backup to a stream.</summary>
internal sealed class BackupWriter : IDisposable
{
    private const int LengthPosition = 1;
    private const int ChecksumPosition = 5;

    private readonly Stream _destination;
    private readonly RegularFlush _flush;
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly JuteBuffer _block = new(2 * BackupFormat.BlockLength);
    private BackupBlockKind _kind;
    private long _number;

    /// <param name="destination">The stream, which the caller disposes.</param>
    /// <param name="header">The beginning of the backup.</param>
    public BackupWriter(Stream destination, BackupHeader header)
    {
        _destination = destination;
        _flush = new RegularFlush(destination);
        _hash.AppendData(BackupFormat.Magic);
        destination.Write(BackupFormat.Magic);
        Begin(BackupBlockKind.Header);
        _block.WriteInt(BackupFormat.Version);
        _block.WriteInt((int)header.Origin);
        _block.WriteLong(header.Time.ToUnixTimeMilliseconds());
        var state = header.State;
        _block.WriteLong(state.Zxid);
        _block.WriteInt(state.Epoch);
        _block.WriteInt(state.FormatLevel);
        _block.WriteLong(state.Position);
        _block.WriteLong((long)(state.Checksum >> 64));
        _block.WriteLong((long)(ulong)state.Checksum);
        foreach (var gap in header.Failovers)
        {
            _block.WriteLong(gap.LastKept);
            _block.WriteLong(gap.Next);
        }
        EndBlock();
    }

    /// <summary>What was written so far.</summary>
    public BackupCounts Counts { get; private set; }

    /// <summary>Writes a znode. Parents come before their children.</summary>
    public void Write(scoped in ZnodeRecord znode)
    {
        Begin(BackupBlockKind.Znodes);
        _block.WriteBuffer(znode.Path);
        if (znode.HasData)
            _block.WriteBuffer(znode.Data);
        else
            _block.WriteNullBuffer();
        _block.WriteBuffer(znode.Acl);
        _block.WriteLong(znode.Czxid);
        _block.WriteLong(znode.Mzxid);
        _block.WriteLong(znode.Pzxid);
        _block.WriteLong(znode.Ctime);
        _block.WriteLong(znode.Mtime);
        _block.WriteInt(znode.Version);
        _block.WriteInt(znode.Aversion);
        _block.WriteInt(znode.CreatedChildren);
        _block.WriteLong(znode.EphemeralOwner);
        Counts = Counts with { Znodes = Counts.Znodes + 1, DataBytes = Counts.DataBytes + znode.Data.Length };
        EndBlockIfFull();
    }

    /// <summary>Writes a named counter.</summary>
    public void Write(string counter, long next)
    {
        Begin(BackupBlockKind.Counters);
        _block.WriteString(counter);
        _block.WriteLong(next);
        Counts = Counts with { Counters = Counts.Counters + 1 };
        EndBlockIfFull();
    }

    public void Write(BackupSession session)
    {
        Begin(BackupBlockKind.Sessions);
        _block.WriteLong(session.Id);
        _block.WriteInt(session.TimeoutMilliseconds);
        _block.WriteBool(session.HasZooKeeperPassword);
        EndBlockIfFull();
    }

    /// <summary>Records that the backup lacks a part of the service.</summary>
    /// <param name="what">The part, for the operator.</param>
    public void WriteOmission(string what)
    {
        Begin(BackupBlockKind.Omission);
        _block.WriteString(what);
        EndBlock();
    }

    /// <summary>Writes the end, without which the backup is incomplete.</summary>
    public void Complete()
    {
        Begin(BackupBlockKind.End);
        _block.WriteLong(Counts.Znodes);
        _block.WriteLong(Counts.DataBytes);
        _block.WriteLong(Counts.Counters);
        _block.WriteRaw(_hash.GetCurrentHash());
        EndBlock();
        _destination.Flush();
    }

    public void Dispose()
    {
        _hash.Dispose();
        _block.Dispose();
    }

    private void Begin(BackupBlockKind kind)
    {
        if (_block.Length > 0 && kind == _kind)
            return;
        if (_block.Length > 0)
            EndBlock();
        _kind = kind;
        _block.WriteByte((byte)kind);
        _block.WriteInt(0);
        _block.WriteInt(0);
    }

    private void EndBlockIfFull()
    {
        if (_block.Length >= BackupFormat.BlockLength)
            EndBlock();
    }

    private void EndBlock()
    {
        var payload = _block.WrittenSpan[BackupFormat.BlockHeaderLength..];
        _block.WriteIntAt(LengthPosition, payload.Length);
        _block.WriteIntAt(ChecksumPosition, BackupFormat.ChecksumOf(_number++, _kind, payload));
        _hash.AppendData(_block.WrittenSpan);
        _destination.Write(_block.WrittenSpan);
        _flush.Written(_block.Length);
        _block.Clear(2 * BackupFormat.BlockLength);
    }
}
