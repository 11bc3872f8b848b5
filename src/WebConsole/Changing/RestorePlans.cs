using Coordination.Inspection.Copying;
using Coordination.Inspection.Restoring;
using Coordination.WebConsole.Servers;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace Coordination.WebConsole.Changing;

/// <summary>Plans to return the request's znode to the data that it had before a change. If the znode was deleted since, it also
/// gets its ACL and its type of that time, and so do its missing parents.</summary>
internal sealed class RestorePlans(ConsoleRequest request, ICoordinationClient client)
{
    private readonly List<string> _risks = [];

    public async Task<ChangePlan> RestoreAsync(string change)
    {
        var entry = await request.History.FindAsync(request, change);
        if (entry is not { Before: { } bytes })
            throw new ConsoleException(Status404NotFound, $"The log does not contain this value of {request.Path}.");
        var value = new ZnodeContent(request.Path, entry.WasNull ? null : bytes, []) { IsCopy = true };
        var present = await client.ExistsAsync(request.Path, request.Token);
        if (present is { } stat && IsSameZnode(stat, entry))
            return await new ZnodePlans(request, client).SetAsync(value.WrittenData, "");
        var earlier = new EarlierTree();
        var parents = await NewParents.PlanAsync(client, request.Path, null, request.Token, ZnodePlans.MaxNewParents);
        foreach (string parent in parents.Missing)
            earlier.Add(await ReadEarlierAsync(parent, entry) with { Data = Array.Empty<byte>() });
        earlier.Add(await ReadEarlierAsync(request.Path, entry) with { Data = value.Data });
        var undo = await UndoPlan.CreateAsync(client, earlier, keepsNew: true, request.Token);
        if (earlier.Gaps.All is [var gap, ..])
            throw new OperationException(gap.Kind, $"these znodes cannot be restored, because {gap.Reason}: {request.Path}");
        if (undo.Changes.Count == 0)
            throw new ConsoleException(Status409Conflict, $"{request.Path} has this data already.");
        var changes = await new PlannedWrites(request, client, new CopyLosses()).PlanAsync(undo.Changes, []);
        string path = undo.Changes[^1].Path;
        string summary = path != request.Path ? $"Create {request.Path} again as {path}, so that the element keeps its id."
            : present is null ? $"Create {path} again."
            : $"Restore {path}, which was created again.";
        return new ChangePlan(summary, changes, path)
        {
            Diff = DataDiff.OfStored((undo.Changes[^1].Before?.Data ?? default).Span, bytes, ZnodePlans.MaxDiffLines),
            Warnings = parents.Missing.Count == 0 ? [] : ["Its missing parents get their earlier ACLs, but no data."],
            Risks = _risks,
            Consent = "Restore with access only for me",
        };
    }

    // One transaction can create a znode and set its data, or delete it and create another.
    private static bool IsSameZnode(Stat present, HistoryEntry change) =>
        present.Czxid < change.Zxid || (present.Czxid == change.Zxid && change.Kind == ZnodeChangeKind.DataSet);

    private async Task<ZnodeContent> ReadEarlierAsync(string path, HistoryEntry change)
    {
        var earlier = await request.History.ReadAccessAsync(request, path, change.Zxid - 1);
        if (earlier.Znodes is [var known])
            return known;
        if (earlier.Absent.Count > 0)
            throw new ConsoleException(Status409Conflict, $"{path} was ephemeral, or existed only inside a transaction.");
        _risks.Add($"The earlier ACL of {path} is hidden from you, or older than the log. Other clients would lose their access.");
        return new ZnodeContent(path, default, OwnAcl.Authenticated);
    }
}
