using Coordination.Engine;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Recovering;
using Coordination.Ensemble.Servers;
using Coordination.Storage;
using Coordination.Storage.Folders;
using Coordination.Storage.OldFolders;
using Coordination.Storage.Segments;

namespace Coordination.Ensemble.Disk;

/// <summary>Makes the latest folder of stopped members that of a standalone silo, which can found a new ensemble.</summary>
internal sealed class FolderRecovery
{
    private readonly FolderSet _folders;

    /// <param name="folders">Folders without damage.</param>
    /// <exception cref="DataFolderException">A folder is in use, or is not that of a member.</exception>
    public FolderRecovery(FolderSet folders)
    {
        _folders = folders;
        CheckStopped();
        Ensemble = folders.Ensemble ?? throw new DataFolderException($"{folders.Chosen.Path} has no data of an ensemble");
        var raft = folders.Chosen.Raft!;
        Server = raft.Server;
        Tail = folders.Chosen.ReadTail();
        CommittedZxid = folders.Chosen.FindTail(raft.Commit)?.LastZxid ?? 0;
    }

    public EnsembleState Ensemble { get; }

    /// <summary>The server id of the chosen folder.</summary>
    public int Server { get; }

    /// <summary>Its last row. All writes up to it are kept.</summary>
    public LogTail Tail { get; }

    /// <summary>A zxid up to which the writes are known to be committed.</summary>
    public long CommittedZxid { get; }

    /// <summary>The highest epoch that any of the folders has seen.</summary>
    public int LastEpoch => (int)Math.Max(_folders.Folders.Max(static folder => folder.Raft!.Term), Zxid.EpochOf(Tail.LastZxid));

    /// <summary>The servers whose folders are not given.</summary>
    public IEnumerable<int> Others => Ensemble.Servers
        .Where(server => !_folders.Folders.Any(folder => folder.Raft!.Folder == server.Folder)).Select(static server => server.Id);

    /// <summary>Closes all folders, and converts the chosen one in one frame.</summary>
    /// <param name="rows">The rows that continue <see cref="Tail"/> in a new epoch.</param>
    /// <param name="allowsFounding">Whether the folder gets <see cref="LogState.AllowsFounding"/>.</param>
    /// <exception cref="DataFolderException">A server has started meanwhile.</exception>
    public async Task CompleteAsync(IReadOnlyList<LogRow> rows, bool allowsFounding)
    {
        string path = Path.GetFullPath(_folders.Chosen.Path);
        using var held = FolderLock.Take(path);
        CheckStopped();
        _folders.Dispose();
        IncomingFiles.Complete(path);
        LogConversion.RunIfNeeded(path, usesCheckpoint: false, LogOptions.Default);
        await using var log = SegmentLog.Open(Path.Combine(path, LogFile.Name));
        try
        {
            log.TakeOver();
            PredecessorFile.Write(path, Ensemble);
            // Otherwise damage would make a start set the only copy aside.
            MemberFile.Delete(path);
            log.LeaveEnsemble(rows, Tail, allowsFounding);
        }
        catch (Exception failure)
        {
            log.CloseUnchanged(failure);
            throw;
        }
    }

    private void CheckStopped()
    {
        foreach (var folder in _folders.Folders)
            folder.CheckStopped();
    }
}
