using Coordination.Client;
using Coordination.Inspection;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Restoring;
using Coordination.Inspection.Times;
using Coordination.Server.History;
using Coordination.Storage.Backups;
using Coordination.Tool.Commands.Backups;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;
using Coordination.Tool.Trees;
using Coordination.ZooKeeperFrontend.History;

namespace Coordination.Tool.Commands.Past;

/// <summary>Reads the state to which <c>undo</c> returns a subtree.</summary>
internal sealed class EarlierTreeReader(CommandScope scope, CoordinationClient client, string path)
{
    private const string UseBackup = ". 'undo --backup FILE' without a time restores the state of a backup";

    private readonly string _root = ConnectionOptions.Root(scope.Arguments);

    public EarlierTree Tree { get; } = new();

    /// <summary>A deletion that had removed only a part of its subtree at that time; null if there is none.</summary>
    public SplitDeletion? Deletion { get; private set; }

    /// <summary>Completes "its state".</summary>
    public string Description { get; private set; } = "";

    /// <summary>The command that restores the same state again. A relative time would name a later one.</summary>
    public string Repetition { get; private set; } = "The same command";

    /// <param name="moment">The moment.</param>
    /// <param name="file">A backup with what the log lacks; null for none.</param>
    /// <exception cref="ToolException">The log does not reach back to the moment.</exception>
    public async Task ReadLogAsync(Moment moment, string? file)
    {
        var reader = new PastReader(scope, client, "undo to a time or a zxid", UseBackup);
        var point = PastReader.PointOf(moment)!.Value;
        long zxid = await reader.FindZxidAsync(point, UseBackup);
        Tree.Zxid = zxid;
        Description = $"at {PastReader.Describe(point)}" + (point.Time is null ? "" : $" (zxid {ZnodeText.Hex(zxid)})");
        Repetition = $"The same command, with --to {ZnodeText.Hex(zxid)} as its moment,";
        var state = await reader.ReadStateAsync(path, isRecursive: true, zxid, UseBackup);
        Deletion = state.Deletion;
        var znodes = state.Znodes.Where(znode => !BelongsToServer(znode.Path)).ToList();
        var saved = file is null ? [] : await ReadOlderValuesAsync(file, znodes, zxid, reader);
        string advice = $": {reader.ReachText}. --backup FILE supplies older values";
        foreach (var znode in znodes)
            PastZnodes.Add(Tree, znode, saved.GetValueOrDefault(znode.Path), advice);
        if (state.Gaps.HasFlag(PastGaps.UnknownAcl))
        {
            Tree.Gaps.Add(
                $"the log does not reach back to their ACLs, so only the superuser may list them{UseBackup}",
                FailureKind.Conflict);
        }
        if (state.Gaps.HasFlag(PastGaps.Forbidden))
            Tree.Gaps.Add("ACLs hide them from you; use --digest or --sasl", FailureKind.AccessDenied);
    }

    /// <param name="file">The backup.</param>
    /// <param name="findsAbsent">Whether the znodes that it lacks are needed.</param>
    /// <exception cref="ToolException">The backup does not contain the subtree.</exception>
    public async Task ReadBackupAsync(string file, bool findsAbsent)
    {
        using var input = await BackupInput.OpenAsync(file, scope.CancellationToken);
        var header = input.Backup.Header;
        Description = $"in the backup of {ZnodeText.Time(header.Time.ToUnixTimeMilliseconds())}";
        var paths = new PathSet();
        await foreach (var znode in BackupSubtree.ReadAsync(input.Backup, _root, path, scope.CancellationToken))
        {
            paths.Add(znode.Path);
            if (!BelongsToServer(znode.Path))
                Tree.Add(znode);
        }
        if (!paths.Contains(path))
            throw new ToolException(ExitCode.NotFound, $"the backup has no persistent znode {path}");
        // What an incomplete backup lacks may have existed, and must not be deleted.
        if (input.Backup.Omission is { } omission)
        {
            Tree.Gaps.Add($"the backup lacks {omission}", FailureKind.AccessDenied);
        }
        else if (findsAbsent)
        {
            var surplus = new SurplusZnodes(client);
            await surplus.FindAsync(path, other => paths.Contains(other) || BelongsToServer(other), scope.CancellationToken);
            Tree.Absent.AddRange(surplus.Paths);
        }
    }

    private bool BelongsToServer(string znode) => ServerPaths.Contains(client, znode);

    // A value that no entry of the log has written is that of any backup from the log's beginning up to the zxid.
    private async Task<Dictionary<string, ZnodeContent>> ReadOlderValuesAsync(
        string file, List<PastZnode> znodes, long zxid, PastReader reader)
    {
        using var input = await BackupInput.OpenAsync(file, scope.CancellationToken);
        var header = input.Backup.Header;
        string made = $"{ZnodeText.Time(header.Time.ToUnixTimeMilliseconds())}, zxid {ZnodeText.Hex(header.State.Zxid)}";
        if (header.State.Zxid > zxid)
            throw new ToolException(ExitCode.Usage, $"the backup is later than the state to restore: it is of {made}{UseBackup}");
        var missing = znodes
            .Where(static znode => znode is { DataStatus: PastValue.OutsideLog } or { AclStatus: PastValue.OutsideLog })
            .Select(static znode => znode.Path).ToHashSet();
        var saved = await BackupSubtree.ReadAsync(input.Backup, _root, path, scope.CancellationToken)
            .Where(znode => missing.Contains(znode.Path)).ToDictionaryAsync(static znode => znode.Path);
        if (saved.Count > 0 && (header.Origin == BackupOrigin.Client || header.State.Zxid < reader.Reach?.Zxid - 1))
        {
            Messages.Warning(
                $"the log does not continue the backup of {made}: {reader.ReachText}. "
                + $"Values from the backup, such as that of {saved.Keys.Min()}, may be older than the state to restore");
        }
        return saved;
    }
}
