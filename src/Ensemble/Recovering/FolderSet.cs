using System.Text;
using Coordination.Consensus;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;
using Coordination.Storage;
using Coordination.Storage.Reading;

namespace Coordination.Ensemble.Recovering;

/// <summary>The verified source of a command: the folder of a standalone silo, or folders of one ensemble. Its log is the latest
/// one among them.</summary>
internal sealed class FolderSet : ILogSource, IDisposable
{
    private static readonly RecoveryRules _rules = new();

    private readonly List<StoredFolder> _folders = [];

    private FolderSet()
    {
    }

    public IReadOnlyList<StoredFolder> Folders => _folders;

    /// <summary>The folder with the latest log.</summary>
    public StoredFolder Chosen { get; private set; } = null!;

    /// <summary>The latest state in that log; null for a standalone silo.</summary>
    public EnsembleState? Ensemble { get; private set; }

    /// <inheritdoc cref="RecoveryRules.CountVoters"/>
    public int Voters { get; private set; }

    /// <summary>Whether the folders prove that the log has every acknowledged write.</summary>
    public bool HasAllWrites { get; private set; }

    /// <param name="needsCheckpoint">Whether a folder without a usable checkpoint counts as damaged.</param>
    /// <param name="onDamage">Receives the cause for each damaged folder, and throws unless the operator accepts a loss. The folder
    /// is then read up to the damage, or left out if it cannot be opened.</param>
    /// <exception cref="DataFolderException">A folder cannot be used, or the folders do not belong together.</exception>
    /// <exception cref="LogCorruptException">A log cannot be read, or the only folder is too damaged to be opened.</exception>
    public static FolderSet Open(
        IReadOnlyList<string> paths, bool needsCheckpoint, Action<string> onDamage, CancellationToken cancellationToken)
    {
        var set = new FolderSet();
        try
        {
            foreach (string path in paths.DistinctBy(static path => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path))))
            {
                string? damage;
                try
                {
                    damage = set.Add(path, needsCheckpoint, isAlone: paths.Count == 1, cancellationToken).Damage;
                }
                catch (Exception failure) when (paths.Count > 1 && DiskDamage.IsCauseOf(failure))
                {
                    damage = failure.Message;
                }
                if (damage is not null)
                    onDamage(damage);
            }
            set.Choose(cancellationToken);
            return set;
        }
        catch
        {
            set.Dispose();
            throw;
        }
    }

    public ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken) => Chosen.ReadTailAsync(cancellationToken);

    public IAsyncEnumerable<LogRow> ReadAsync(LogTail after, CancellationToken cancellationToken) =>
        Read(after, cancellationToken).ToAsyncEnumerable();

    public void Dispose() => _folders.ForEach(static folder => folder.Dispose());

    // A server records its id before it founds an ensemble. Until then, its rows are those of a standalone silo.
    private static bool IsStandalone(StoredFolder folder) =>
        folder.Raft is not { } raft || (!raft.HasJoined && folder.ReadTail().Position > 0);

    private static FolderLog LogOf(StoredFolder folder, CancellationToken cancellationToken)
    {
        var raft = folder.Raft!;
        var state = raft.Ensemble.Length == 0 ? null : EnsembleJson.Decode<EnsembleState>(Encoding.UTF8.GetBytes(raft.Ensemble));
        var member = new MemberId(raft.Server, raft.Folder);
        if (folder.IsInUse || folder.Damage is not null)
            return new FolderLog(member, RowEntry.IdOf(folder.ReadTail()), state) { IsWhole = false };
        var committed = folder.FindTail(raft.Commit) ?? default;
        var stored = new StoredState(raft.Term, new MemberId(raft.Vote.Server, raft.Vote.Folder), raft.Commit, state);
        return FolderLog.Of(new StoredMember(member, stored, committed, [.. folder.Read(committed, cancellationToken)]));
    }

    private StoredFolder Add(string path, bool needsCheckpoint, bool isAlone, CancellationToken cancellationToken)
    {
        var folder = StoredFolder.Open(path, cancellationToken);
        // The damage can have taken the state of a member, so the folder cannot be compared with the others.
        if (!isAlone && folder is { Raft: null, Damage: { } damage })
        {
            folder.Dispose();
            throw new LogCorruptException(damage);
        }
        if (needsCheckpoint && folder.CheckpointFailure is { } failure)
        {
            folder.Dispose();
            throw failure;
        }
        _folders.Add(folder);
        return folder;
    }

    private void Choose(CancellationToken cancellationToken)
    {
        if (_folders.Count == 0)
            throw new DataFolderException("all folders are too damaged to be opened");
        if (_folders.Find(IsStandalone) is { } standalone)
        {
            if (_folders.Count > 1)
                throw new DataFolderException($"{standalone.Path} has no data of an ensemble, so it can only be read alone");
            (Chosen, HasAllWrites) = (standalone, standalone.Damage is null);
            return;
        }
        var logs = _folders.ConvertAll(folder => LogOf(folder, cancellationToken));
        var latest = _rules.Choose(logs);
        Chosen = _folders[logs.IndexOf(latest)];
        Ensemble = latest.State
            ?? throw new DataFolderException($"{Chosen.Path} has no data of an ensemble: its server has not received any yet");
        foreach (var (folder, log) in _folders.Zip(logs))
        {
            if (log.State is { } state && state.Id != Ensemble.Id)
                throw new DataFolderException($"{folder.Path} and {Chosen.Path} belong to different ensembles");
            if (folder != Chosen && folder.Damage is null && Chosen.Damage is null)
                CheckSameHistory(folder);
        }
        Voters = _rules.CountVoters(latest, logs);
        HasAllWrites = _rules.ProvesNoLoss(latest, logs);
    }

    // The latest log has all rows that another member has committed, unless copies of the folders have run on their own.
    private void CheckSameHistory(StoredFolder other)
    {
        long commit = other.Raft!.Commit;
        if (commit >= Chosen.Trimmed.Position && Chosen.FindTail(commit) != other.FindTail(commit))
        {
            throw new DataFolderException(
                $"{other.Path} and {Chosen.Path} have different histories: only the former has the committed row {commit}. "
                + "One of them has run as a copy, so leave that one out");
        }
    }

    // Each server trims its own log, so another one can reach further back. The chain of checksums verifies the joint.
    private IEnumerable<LogRow> Read(LogTail after, CancellationToken cancellationToken)
    {
        long joint = Chosen.Trimmed.Position;
        var earlier = after.Position >= joint ? null : _folders.Find(folder =>
            folder.Damage is null && folder.Trimmed.Position <= after.Position && folder.FindTail(joint) == Chosen.Trimmed);
        foreach (var row in earlier?.Read(after, cancellationToken).TakeWhile(row => row.Position <= joint) ?? [])
        {
            yield return row;
            after = row.AsTail();
        }
        foreach (var row in Chosen.Read(after, cancellationToken))
            yield return row;
    }
}
