using System.Collections.Concurrent;
using System.Diagnostics;
using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Engine.Checkpoint;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Transport;
using Coordination.Storage;
using Coordination.Storage.Folders;
using Coordination.Storage.Sqlite;

namespace Coordination.Ensemble.Disk;

/// <summary>Sends a copy of the checkpoint file, and the committed log after it, to a member that is too far behind. A
/// member whose checkpoint is damaged receives only the file.</summary>
internal sealed class CheckpointSender(
    MemberFolder folder, MemberGate gate, Handshakes handshakes, Func<int, IEnumerable<EnsembleServer>> addressesOf,
    MemberLogger log, CancellationToken stopping)
{
    // A recipient with a full disk fails each transfer. The copies for it must leave this server's disk and CPU to the clients.
    private const int PausePerCopyTime = 9;

    private static readonly TimeSpan _maxRetention = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan _minRetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _maxRetryDelay = TimeSpan.FromSeconds(30);
    // A cheap failure is retried soon after the disk has room, because the majority may need the recipient.
    private static readonly TimeSpan _maxBackoff = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _poll = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<MemberId, bool> _running = [];
    // The delay after the last transfer to a server, if that has failed.
    private readonly ConcurrentDictionary<int, TimeSpan> _backoff = [];
    // Two copies at once would both count on the same free space.
    private readonly Lock _copying = new();

    /// <summary>Starts a transfer, unless one to that member is running, whose end the member is notified of.</summary>
    /// <param name="header">Has the term 0 for a repair.</param>
    public void Start(Header header)
    {
        if (_running.TryAdd(header.To, true))
            new Thread(() => Run(header)) { IsBackground = true, Name = "checkpoint sender" }.Start();
    }

    private void Run(Header header)
    {
        string? temporary = null;
        bool isSent = false;
        var copying = new Stopwatch();
        var retryDelay = _minRetryDelay;
        try
        {
            var files = folder.Files;
            string copy = Path.Combine(temporary = ReceivedFolder.Create(files), CheckpointFile.Name);
            CheckpointState copied;
            using (files.Use())
            {
                lock (_copying)
                {
                    files.Folder.Margin.AdmitTransfer(files.Folder.CheckpointBytes, stopping);
                    copying.Start();
                    copied = Copy(header, files.Folder, copy);
                    copying.Stop();
                }
                if (header.Term != 0)
                    Send(header, files.Folder, copy, copied);
            }
            // A repair needs only the copy. This server may be a follower that has to install other files meanwhile.
            if (header.Term == 0)
                Send(header, files.Folder, copy, copied);
            // Raft may have asked for a transfer meanwhile, which a repair does not replace.
            isSent = header.Term != 0;
            _backoff.TryRemove(header.To.Server, out _);
        }
        catch (Exception failure) when (TransferConnection.IsTransferFailure(failure))
        {
            folder.Retained.Release(header.To.Server);
            var backoff = _backoff.AddOrUpdate(
                header.To.Server, _minRetryDelay, static (_, last) => 2 * last < _maxBackoff ? 2 * last : _maxBackoff);
            retryDelay = new TimeSpan(Math.Clamp(PausePerCopyTime * copying.Elapsed.Ticks, backoff.Ticks, _maxRetryDelay.Ticks));
            if (!stopping.IsCancellationRequested)
                log.TransferFailed(header.To.Server, failure.Message);
        }
        ReceivedFolder.Delete(temporary);
        if (!isSent)
            stopping.WaitHandle.WaitOne(retryDelay);
        gate.Post(member =>
        {
            _running.TryRemove(header.To, out _);
            member.ReportCheckpoint(header.To, isSent);
        });
        if (isSent)
            RetainUntilCaughtUp(header.To);
    }

    private void RetainUntilCaughtUp(MemberId recipient)
    {
        long end = Environment.TickCount64 + (long)_maxRetention.TotalMilliseconds;
        while (Environment.TickCount64 < end && gate.Read(member => member.IsCatchingUp(recipient))
            && !_running.ContainsKey(recipient))
        {
            if (stopping.WaitHandle.WaitOne(_poll))
                return;
        }
        if (!_running.ContainsKey(recipient))
            folder.Retained.Release(recipient.Server);
    }

    private CheckpointState Copy(Header header, DataFolder source, string copy)
    {
        // Its checksums can be valid nevertheless.
        if (folder.Damage.HasFlag(Damage.Checkpoint))
            throw new IOException("the checkpoint of this server is damaged");
        // The copy is verified, so that damage is noticed here, where it can be repaired.
        return folder.Watch(Damage.Checkpoint, () =>
        {
            var state = source.Checkpoint.ReadStateAsync(stopping).AsTask().GetAwaiter().GetResult();
            if (header.Term != 0)
                folder.Retained.Keep(header.To.Server, state.Position, _maxRetention);
            return CheckpointFile.Copy(Path.Combine(source.Path, CheckpointFile.Name), copy, stopping);
        });
    }

    private void Send(Header header, DataFolder source, string copy, CheckpointState copied)
    {
        int server = header.To.Server;
        // A log always contains the last row of its checkpoint.
        var start = (header.Term == 0 ? default(LogTail) : source.SegmentLog.ReadTailAt(Math.Max(0, copied.Position - 1)))
            ?? throw new IOException("the log was trimmed meanwhile");
        var (frames, peer) = handshakes.ConnectAsync(addressesOf(server), Purpose.Transfer, stopping).GetAwaiter().GetResult();
        using var connection = new TransferConnection(frames, stopping);
        if (peer.From != header.To)
            throw new IOException("it has another data folder now");
        using var file = File.OpenRead(copy);
        log.CheckpointSending(file.Length, server);
        connection.Write(
            new TransferHeader(header.Term, source.Log.Incarnation, source.TicketKey.ToArray(), start, file.Length).Write);
        while (file.Position < file.Length)
        {
            CheckLeadership(header.Term);
            connection.Write(buffer => file.ReadExactly(
                buffer.Append((int)Math.Min(TransferConnection.ChunkLength, file.Length - file.Position))));
        }
        if (header.Term == 0)
        {
            connection.Read(verifiedBytes: file.Length);
            log.RepairSent(server, file.Length);
            return;
        }
        var (last, state) = WaitForCommitted(header.Term);
        SendRows(connection, source.SegmentLog.Read(start, last.Position, stopping), header.Term);
        connection.Write(buffer =>
        {
            buffer.WriteBool(false);
            buffer.WriteRaw(EnsembleJson.Encode(state));
        });
        connection.Read(verifiedBytes: file.Length);
        log.CheckpointSent(server, file.Length, last.LastZxid);
    }

    private void SendRows(TransferConnection connection, IEnumerable<LogRow> rows, long term)
    {
        using var next = rows.GetEnumerator();
        for (bool hasNext = folder.Watch(Damage.Log, next.MoveNext); hasNext; CheckLeadership(term))
        {
            connection.Write(buffer =>
            {
                buffer.WriteBool(true);
                do
                {
                    MessageCodec.WriteRow(buffer, next.Current);
                    hasNext = folder.Watch(Damage.Log, next.MoveNext);
                }
                while (hasNext && buffer.Length + next.Current.Body.Length <= TransferConnection.ChunkLength);
            });
        }
    }

    // The checkpoint is never ahead of the commit position. But a majority of the others may have committed rows that this
    // server's disk does not have yet.
    private (LogTail Last, EnsembleState State) WaitForCommitted(long term)
    {
        var (last, state) = gate.Read(static member => (member.Log.Committed, member.Log.CommittedState!));
        // A leader whose disk is stalled steps down.
        for (CheckLeadership(term); gate.Read(static member => member.DurableCommitIndex) < last.Position; CheckLeadership(term))
            stopping.WaitHandle.WaitOne(_poll);
        return (last, state);
    }

    private void CheckLeadership(long term)
    {
        stopping.ThrowIfCancellationRequested();
        if (term != 0 && !gate.Read(member => member.Node.Role == NodeRole.Leader && member.Node.Term == term))
            throw new IOException("this server is no longer the leader");
    }
}
