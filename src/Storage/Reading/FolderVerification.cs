using Coordination.Storage.Folders;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Reading;

/// <summary>Verifies a folder that no silo uses: with the checks of a start, and then each row of its log.</summary>
/// <remarks>It continues after damage, to find what can still be read. A read error of the log ends it, because the rows after
/// that may be intact.</remarks>
internal sealed class FolderVerification
{
    private readonly IStoredLog _log;
    private readonly LogTail _trimmed;

    private FolderVerification(IStoredLog log) => (_log, _trimmed) = (log, log.ReadLastTrimmed());

    /// <summary>The last row. After damage, it is the last one that the checkpoint and the intact rows after it reach.</summary>
    public LogTail End { get; private set; }

    /// <summary>The first sign that rows of the log are damaged or lost; null if there is none.</summary>
    public string? Damage { get; private set; }

    /// <summary>Why the checkpoint cannot be used; null if it can. The log can be read without it.</summary>
    public Exception? CheckpointFailure { get; private set; }

    public static FolderVerification Run(string folder, IStoredLog log, RaftRow? raft, CancellationToken cancellationToken)
    {
        var verification = new FolderVerification(log);
        verification.Verify(folder, raft, cancellationToken);
        return verification;
    }

    private void Verify(string folder, RaftRow? raft, CancellationToken cancellationToken)
    {
        Check(_log.CheckAsStart);
        Check(() => End = EndOf(_log.Read(_trimmed, long.MaxValue, cancellationToken), _trimmed));
        if (raft is not null)
            Check(() => CheckMember(folder, raft));
        var start = CheckCheckpoint(IncomingFiles.Find(folder, CheckpointFile.Name)) ?? _trimmed;
        if (Damage is not null)
            End = EndOf(_log.ReadIntact(start, cancellationToken), start);
    }

    private static LogTail EndOf(IEnumerable<LogRow> rows, LogTail start) => rows.Aggregate(start, static (_, row) => row.AsTail());

    private void CheckMember(string folder, RaftRow raft)
    {
        if (raft.HasJoined && _log.ReadTailAt(raft.Commit) is null)
            throw new LogCorruptException($"{folder}: the log lacks the committed row {raft.Commit}");
        if (MemberFile.Read(folder) is { } member && (member.Folder == 0 || member.Former.Contains(raft.Folder)))
            throw new LogCorruptException($"server {member.Server} has given up the log in {folder} as damaged or outdated");
    }

    // Returns the last row of the checkpoint; null if it cannot be used.
    private LogTail? CheckCheckpoint(string path)
    {
        try
        {
            FolderChecks.CheckExists(path, _log.Path);
            var (state, incarnation, _) = CheckpointFile.ReadState(path);
            var last = new LogTail(state.Position, state.Zxid, state.Checksum);
            // A checkpoint of this log proves that its last row was committed, so a log without that row has lost it. One of
            // another log, or one that ends before the log begins, says nothing about the log.
            if (incarnation == _log.Incarnation && last.Position >= _trimmed.Position)
                Check(() => FolderChecks.CheckMatch(_log, path, incarnation, last));
            else
                FolderChecks.CheckMatch(_log, path, incarnation, last);
            return last;
        }
        catch (Exception failure) when (failure is DataFolderException or LogCorruptException or LogUnavailableException)
        {
            CheckpointFailure = failure;
            return null;
        }
    }

    private void Check(Action check)
    {
        try
        {
            check();
        }
        catch (Exception failure) when (DiskDamage.IsCauseOf(failure) || failure is LogHistoryChangedException)
        {
            Damage ??= failure.Message;
        }
    }
}
