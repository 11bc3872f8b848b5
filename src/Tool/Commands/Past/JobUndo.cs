using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection;
using Coordination.Inspection.Copying;
using Coordination.Tool.Commands.Backups;

namespace Coordination.Tool.Commands.Past;

/// <summary>Changes the state, the control and the record of an existing job in one transaction, as its instances do.</summary>
/// <remarks>An instance watches only the job's znode. With separate writes, it would run the ticks of an earlier state before the
/// pause is back, and would not notice a change of the control alone.</remarks>
internal sealed class JobUndo(ICoordinationClient client)
{
    // By path: the part of a change that the transactions leave; null if they do all of it.
    private readonly Dictionary<string, TreeChange?> _rest = [];

    public List<Transaction> Transactions { get; } = [];

    public static async Task<JobUndo> PrepareAsync(
        ICoordinationClient client, IReadOnlyList<TreeChange> changes, CancellationToken cancellationToken)
    {
        var undo = new JobUndo(client);
        var byPath = changes.ToDictionary(static change => change.Path);
        foreach (var parts in changes.Where(IsPartOfJob).GroupBy(static change => Paths.Parent(change.Path)!))
        {
            var job = byPath.GetValueOrDefault(parts.Key) ?? await undo.ReadUnchangedAsync(parts.Key, cancellationToken);
            if (job is { Kind: ChangeKind.Update } && RepeatableWork.IsJob(job.After!.Data.Span))
                undo.Add(job, parts);
        }
        return undo;
    }

    /// <summary>The changes that are still needed beside the transactions.</summary>
    public IEnumerable<TreeChange> RestOf(IEnumerable<TreeChange> changes) =>
        changes.Select(change => _rest.GetValueOrDefault(change.Path, change)).OfType<TreeChange>();

    private static bool IsPartOfJob(TreeChange change) =>
        change.Path.AsSpan(change.Path.LastIndexOf('/') + 1) is JobZnodes.ControlName or JobZnodes.RecordName
        && change is not ({ Stat.NumChildren: > 0 } or { After.HasChildren: true });

    private async Task<TreeChange?> ReadUnchangedAsync(string path, CancellationToken cancellationToken)
    {
        var found = await PermittedReads.OrAsync<Znode?>(
            null, () => OptionalRead.DataAsync(client, path, cancellationToken).AsTask());
        if (found is not { } znode)
            return null;
        var content = new ZnodeContent(path, znode.Data, ZnodeContent.OpenAcl);
        return new TreeChange(ChangeKind.Update, path, content, content) { Stat = znode.Stat };
    }

    private void Add(TreeChange job, IEnumerable<TreeChange> parts)
    {
        var transaction = new Transaction(client).SetData(job.Path, job.After!.Data, job.Stat!.Value.Version);
        var onlyAcl = job.After with { Data = job.Before!.Data };
        _rest[job.Path] = new TreeChange(job.Kind, job.Path, job.Before, onlyAcl) { Stat = job.Stat };
        foreach (var part in parts)
        {
            if (part.Stat is { } existing)
                transaction.Delete(part.Path, existing.Version);
            if (part.After is { } content)
                transaction.Create(part.Path, content.Data, content.Options with { Acl = content.Acl });
            _rest[part.Path] = null;
        }
        Transactions.Add(transaction);
    }
}
