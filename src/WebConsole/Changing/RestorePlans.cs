using Coordination.Inspection.Copying;
using Coordination.Inspection.Restoring;
using Coordination.Inspection.Times;
using Coordination.WebConsole.Pages;
using Coordination.WebConsole.Servers;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace Coordination.WebConsole.Changing;

/// <summary>Plans to return the request's znode to the data that it had before a change, and to create its missing parents. It only
/// reads that state: <see cref="UndoPlan"/> makes all decisions, as for <c>undo</c>.</summary>
internal sealed class RestorePlans(ConsoleRequest request, ICoordinationClient client)
{
    private const int MaxGroups = 100;

    public async Task<ChangePlan> RestoreAsync(string change)
    {
        var entry = await request.History.FindAsync(request, change);
        if (entry is not { Before: { } bytes })
            throw new ConsoleException(Status404NotFound, $"The log does not contain this value of {request.Path}.");
        var earlier = new EarlierTree { Zxid = await FindZxidAsync(entry) };
        var parents = await NewParents.PlanAsync(client, request.Path, null, request.Token, ZnodePlans.MaxNewParents);
        foreach (string parent in parents.Missing)
            earlier.Add(await ReadAsync(parent, earlier.Zxid) with { Data = Array.Empty<byte>() });
        earlier.Add(await ReadAsync(request.Path, earlier.Zxid) with { Data = entry.WasNull ? null : bytes });

        var undo = await UndoPlan.CreateAsync(client, earlier, keepsNew: true, UndoConsent.Pending, request.Token);
        if (earlier.Gaps.All is [var gap, ..])
            throw new OperationException(gap.Kind, $"these znodes cannot be restored, because {gap.Reason}: {request.Path}");
        if (undo.Changes is not [.., { ChangesData: true } last])
            throw new ConsoleException(Status409Conflict, $"{request.Path} has this data already.");

        var changes = await new PlannedWrites(request, client, new CopyLosses()).PlanAsync(undo.Changes, []);
        var warnings = undo.Rule.WithLatestAcl.ConvertAll(static path => $"{path} gets its latest ACL, not that of this value.");
        if (parents.Missing.Count > 0)
            warnings.Add("Its missing parents return without their data.");
        return new ChangePlan(SummaryOf(last), changes, last.Path)
        {
            Diff = DataDiff.OfStored((last.Before?.Data ?? default).Span, bytes, ZnodePlans.MaxDiffLines),
            Warnings = warnings,
            Risks = [.. undo.Rule.Risks.All.Select(Describe)],
            Consent = "Restore anyway",
            SubtreeDeletion = await FindSubtreeDeletionAsync(entry),
        };
    }

    private static string Describe(UndoGap risk) =>
        $"Restoring {string.Join(", ", risk.Paths.Select(Display.Path))} needs your consent, because {risk.Reason}.";

    private static ConsoleException NeverPersistent(string path) =>
        new(Status409Conflict, $"{path} was ephemeral, or existed only inside a transaction.");

    private string SummaryOf(TreeChange change) =>
        change.Path != request.Path ? $"Create {request.Path} again as {change.Path}, so that the element keeps its id."
        : change.Kind == ChangeKind.Create ? $"Create {change.Path} again."
        : $"Restore the data of {change.Path}.";

    // One transaction can create a znode and replace its data. The state before it then has another znode, or none.
    private async Task<long> FindZxidAsync(HistoryEntry change)
    {
        var creations = new HistorySearch(WithDescendants: false, Cursor: change.Id, Max: 1)
        {
            Since = new Moment(change.Zxid - 1),
            Kinds = [ZnodeChangeKind.Created],
            WithEphemerals = true,
        };
        if ((await request.History.ReadAsync(request, creations)).Changes.Count == 0)
            return change.Zxid - 1;
        return change.Kind == ZnodeChangeKind.Deleted ? throw NeverPersistent(request.Path) : change.Zxid;
    }

    private async Task<ZnodeContent> ReadAsync(string path, long zxid)
    {
        var present = await client.ExistsAsync(path, request.Token);
        if (present is { Aversion: 0 } stat && stat.Czxid <= zxid)
            return new ZnodeContent(path, default, []) { KeepsAcl = true };
        var past = await request.History.ReadAccessAsync(request, path, zxid);
        if (past.Absent.Count > 0)
            throw NeverPersistent(path);
        return past.Znodes is [var known] ? known : new ZnodeContent(path, default, []) { HasUnknownAcl = true };
    }

    private async Task<long?> FindSubtreeDeletionAsync(HistoryEntry change)
    {
        if (change.Kind != ZnodeChangeKind.Deleted)
            return null;
        var search = new HistorySearch(WithDescendants: true, Cursor: "", MaxGroups)
        {
            Until = new Moment(change.Zxid),
            IsGrouped = true,
        };
        var deletion = (await request.History.ReadAsync(request, search)).Changes.FirstOrDefault(one => one.Id == change.Id);
        return deletion is { Group.Descendants: > 0 } ? deletion.DeletionStart ?? deletion.Zxid : null;
    }
}
