using Coordination.Inspection.Copying;
using Coordination.Inspection.Trees;

namespace Coordination.WebConsole.Changing;

/// <summary>Turns the changes of a copy or a restore into the operations of a <see cref="ChangePlan"/>.</summary>
/// <param name="request">The request.</param>
/// <param name="client">The visitor's client.</param>
/// <param name="losses">Receives the counters that one transaction cannot advance.</param>
internal sealed class PlannedWrites(ConsoleRequest request, ICoordinationClient client, CopyLosses losses)
{
    private readonly List<PlannedChange> _finalAcls = [];
    private OwnIdentities? _own;
    private IReadOnlyList<Acl>? _ownAcl;

    /// <summary>The bytes that the planned counters take in the transaction.</summary>
    public long CounterLength { get; private set; }

    public static PlannedChange CreateOf(ZnodeContent znode) =>
        new(PlannedChange.Create, znode.Path) { Data = znode.WrittenData, Options = znode.Options, Acl = znode.Acl };

    /// <param name="changes">Creations and updates, parents first.</param>
    /// <param name="further">Operations that follow them in the same transaction.</param>
    public async Task<List<PlannedChange>> PlanAsync(IReadOnlyList<TreeChange> changes, IEnumerable<PlannedChange> further)
    {
        var created = changes.Where(static one => one.Kind == ChangeKind.Create).Select(static one => one.After!).ToList();
        var gaps = await ChooseGapsAsync(created);
        var parents = created.Select(static znode => Paths.Parent(znode.Path)).ToHashSet();
        var planned = new List<PlannedChange>();
        foreach (var change in changes)
        {
            var needed = gaps.ContainsKey(change.Path) ? Permissions.Create | Permissions.Delete
                : parents.Contains(change.Path) ? Permissions.Create
                : change is { Kind: ChangeKind.Update, ChangesData: true } ? Permissions.Write
                : Permissions.None;
            planned.AddRange(await PlanAsync(change, needed));
        }
        var counters = gaps.Values.Select(static gap =>
            new PlannedChange(PlannedChange.RaiseCounter, gap.Path) { Gap = gap, IsAuxiliary = true });
        return [.. planned, .. counters, .. further, .. _finalAcls];
    }

    private async Task<List<PlannedChange>> PlanAsync(TreeChange change, Permissions needed)
    {
        var znode = change.After!;
        var temporary = change.ChangesAcl ? await ChooseTemporaryAclAsync(change, needed) : [];
        if (change.Stat is not { } stat)
            return [CreateOf(znode) with { TemporaryAcl = temporary }];
        // The ACL comes first, so that clients without permission never read the new data.
        List<PlannedChange> planned = [];
        if (change.ChangesAcl)
            planned.Add(new(PlannedChange.SetAcl, znode.Path) { Acl = znode.Acl, TemporaryAcl = temporary, Basis = stat });
        if (change.ChangesData)
            planned.Add(new(PlannedChange.SetData, znode.Path) { Data = znode.WrittenData, Basis = stat });
        return planned;
    }

    private async Task<IReadOnlyList<Acl>> ChooseTemporaryAclAsync(TreeChange change, Permissions needed)
    {
        var znode = change.After!;
        if (needed == Permissions.None || znode.HasOpenAcl)
            return [];
        _own ??= await OwnIdentities.ReadAsync(request, client);
        if (_own.GrantedBy(znode.Acl).HasFlag(needed))
            return [];
        _finalAcls.Add(new PlannedChange(PlannedChange.SetAcl, znode.Path)
        {
            Acl = znode.Acl,
            Basis = new Stat { Aversion = change.Stat?.Aversion + 1 ?? 0 },
            IsAuxiliary = true,
        });
        return _ownAcl ??= await OwnAcl.ReadAsync(client, znode.Path, request.Token);
    }

    private async Task<Dictionary<string, CounterGap>> ChooseGapsAsync(List<ZnodeContent> created)
    {
        var counters = new SequenceCounters(client, request.Server.MaxRequestLength);
        created.ForEach(counters.Add);
        var paths = created.Select(static znode => znode.Path).ToHashSet();
        var gaps = new List<CounterGap>();
        foreach (var gap in SequenceCounters.ByUrgency(counters.GapsOfNewCopy))
        {
            int issued = paths.Contains(gap.Path) ? 0 : await counters.ReadAsync(gap.Path, request.Token) ?? 0;
            if (gap.Steps > issued)
                gaps.Add(gap with { Steps = gap.Steps - issued });
        }
        if (gaps.Count == 0 || await RaisesCountersAsync())
        {
            CounterLength = gaps.Sum(gap => (long)counters.LengthOfStep(gap) + CopyExtension.CounterSuffix.Length + sizeof(int));
            return gaps.ToDictionary(static gap => gap.Path);
        }
        var chosen = new Dictionary<string, CounterGap>();
        var failures = new List<(CounterGap, string)>();
        long room = PlanWriter.RoomForSteps(request);
        foreach (var gap in gaps)
        {
            long length = (long)gap.Steps * counters.LengthOfStep(gap);
            if (length > room)
            {
                failures.Add((gap, "on this server, one transaction cannot advance it that far"));
                continue;
            }
            room -= length;
            CounterLength += length;
            chosen.Add(gap.Path, gap);
        }
        SequenceCounters.Report(failures, losses);
        return chosen;
    }

    // A server without the extension rejects the request before it checks the ACL.
    private Task<bool> RaisesCountersAsync() =>
        PermittedReads.OrAsync(true, async () => await ZnodeType.ReadAsync(client, "/", request.Token) is not null);
}
