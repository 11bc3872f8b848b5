using Coordination.Inspection.Copying;

namespace Coordination.WebConsole.Changing;

/// <summary>Applies the operations of a plan in one transaction. ZooKeeper's transactions cannot set an ACL, so those operations
/// are sent before or after it.</summary>
/// <param name="request">The request.</param>
/// <param name="client">The visitor's client.</param>
/// <param name="czxid">The czxid that the request's znode must have; null for any.</param>
internal sealed class PlanWriter(ConsoleRequest request, ICoordinationClient client, long? czxid)
{
    private readonly SequenceCounters _counters = new(client, request.Server.MaxRequestLength);

    /// <summary>The bytes of a transaction that may advance counters in single steps, on a server that cannot raise them.</summary>
    public static int RoomForSteps(ConsoleRequest request) => request.Server.MaxRequestLength / 2;

    /// <returns>The result of the last operation of the transaction; null if there is none.</returns>
    public async Task<TransactionResult?> WriteAsync(IReadOnlyList<PlannedChange> changes)
    {
        TransactionResult? result = null;
        for (int done = 0; done < changes.Count;)
        {
            var atomic = changes.Skip(done).TakeWhile(static change => change.Operation != PlannedChange.SetAcl).ToList();
            try
            {
                if (atomic.Count == 0)
                    await SetAclAsync(changes[done]);
                else
                    result = await AuditAsync(atomic, () => CommitAsync(atomic));
            }
            catch (Exception e) when (done > 0 && ConsoleException.Of(e) is { } failure)
            {
                throw new ConsoleException(
                    StatusCodes.Status503ServiceUnavailable,
                    $"Only a part was applied. Check the data and the ACL of {changes[done].Path}. {failure.Message}");
            }
            done += Math.Max(1, atomic.Count);
        }
        return result;
    }

    private Task<T> AuditAsync<T>(IEnumerable<PlannedChange> changes, Func<Task<T>> write) => request.Services.Audit.RecordAsync(
        request, changes.Where(static change => change.Gap is null).Select(static change => (change.Operation, change.Path)),
        write);

    private Task<Stat> SetAclAsync(PlannedChange change) => AuditAsync([change], () =>
        client.SetAclAsync(change.Path, [.. change.Acl, .. change.TemporaryAcl], change.Basis.Aversion, request.Token).AsTask());

    private async Task<TransactionResult> CommitAsync(List<PlannedChange> changes)
    {
        try
        {
            return await CzxidCheck.CommitAsync(request, czxid, transaction => Add(transaction, changes, raisesCounters: true));
        }
        catch (TransactionFailedException e) when (e.Reason is { Code: ErrorCode.BadArguments, Path: { } path }
            && path.EndsWith(CopyExtension.CounterSuffix, StringComparison.Ordinal))
        {
            var gaps = changes.Select(static change => change.Gap).OfType<CounterGap>();
            if (gaps.Sum(gap => (long)gap.Steps * _counters.LengthOfStep(gap)) > RoomForSteps(request))
            {
                throw new ConsoleException(
                    StatusCodes.Status409Conflict,
                    "Nothing was changed, because the silo that writes cannot raise sequence counters. Upgrade all silos first.");
            }
            return await CzxidCheck.CommitAsync(request, czxid, transaction => Add(transaction, changes, raisesCounters: false));
        }
    }

    private void Add(Transaction transaction, List<PlannedChange> changes, bool raisesCounters)
    {
        foreach (var change in changes)
        {
            if (change.Gap is { } gap)
                AddCounter(transaction, gap, raisesCounters);
            else if (change.Operation == PlannedChange.Create)
                transaction.Create(change.Path, change.Data, change.Options with { Acl = [.. change.Acl, .. change.TemporaryAcl] });
            else if (change.Operation == PlannedChange.SetData)
                transaction.SetData(change.Path, change.Data, change.Basis.Version);
            else
                transaction.Delete(change.Path, change.Basis.Version);
        }
    }

    private void AddCounter(Transaction transaction, CounterGap gap, bool raises)
    {
        string child = _counters.ChildOf(gap);
        var (path, data) = raises ? _counters.RaiseOf(gap) : (child, []);
        for (int left = raises ? 1 : gap.Steps; left > 0; left--)
            transaction.Create(path, data).Delete(child);
    }
}
