using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Transport;
using Coordination.Storage.Sqlite;

namespace Coordination.Ensemble.Disk;

/// <summary>Stores the checkpoint and the log of the leader in a subfolder, verifies them, and offers them to the
/// member. The checkpoint of a repair replaces the damaged one without the member, whose log it does not change.</summary>
internal sealed class CheckpointReceiver(MemberFolder folder, MemberGate gate, MemberLogger log, CancellationToken stopping)
{
    private const int MaxPollsForCommit = 500;

    private static readonly TimeSpan _poll = TimeSpan.FromMilliseconds(20);

    private int _isRunning;

    public void Start(FrameStream frames, MemberId sender)
    {
        if (Interlocked.Exchange(ref _isRunning, 1) == 0)
            new Thread(() => Run(frames, sender)) { IsBackground = true, Name = "checkpoint receiver" }.Start();
        else
            frames.Dispose();
    }

    private void Run(FrameStream frames, MemberId sender)
    {
        using var connection = new TransferConnection(frames, stopping);
        string? temporary = null;
        try
        {
            var header = TransferHeader.Read(connection.Read());
            temporary = ReceivedFolder.Create(folder.Files);
            string file = Path.Combine(temporary, CheckpointFile.Name);
            TransferredFiles.ReceiveFile(connection, file, header.FileLength, Admit);
            if (header.Term == 0)
            {
                Repair(temporary, CheckpointScan.VerifyCopy(file, stopping));
            }
            else
            {
                var checkpoint = TransferredFiles.ReceiveLog(connection, header, temporary, Admit);
                // It replaces files that may be the last good ones.
                CheckpointScan.VerifyCopy(file, stopping);
                if (gate.Call(member => member.Receive(new Header(sender, member.Id, header.Term), checkpoint)))
                    temporary = null;
            }
            connection.Write(static _ => { });
        }
        catch (Exception failure) when (TransferConnection.IsTransferFailure(failure))
        {
            // The old log may have the room that the next attempt needs.
            folder.Files.Folder.Margin.ReportFailure(failure);
            if (!stopping.IsCancellationRequested)
                log.TransferFailed(sender.Server, failure.Message);
        }
        ReceivedFolder.Delete(temporary);
        Volatile.Write(ref _isRunning, 0);
    }

    private void Admit(long bytes) => folder.Files.Folder.Margin.AdmitTransfer(bytes, stopping);

    private void Repair(string subfolder, CheckpointStateRow row)
    {
        for (int polls = 0; folder.Commit < row.State.Position && polls < MaxPollsForCommit; polls++)
        {
            gate.Post(static member => member.StoreCommit());
            stopping.WaitHandle.WaitOne(_poll);
            stopping.ThrowIfCancellationRequested();
        }
        try
        {
            if (folder.TryReplaceCheckpoint(subfolder, row, stopping))
                return;
        }
        catch (Exception failure)
        {
            gate.Stop(failure);
            return;
        }
        throw new IOException($"it ends with row {row.State.Position}, which this log does not contain, or is no longer needed");
    }
}
