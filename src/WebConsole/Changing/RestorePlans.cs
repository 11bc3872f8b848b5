using Coordination.Client.Recipes;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Restoring;
using Coordination.WebConsole.Pages;
using Coordination.WebConsole.Servers;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace Coordination.WebConsole.Changing;

/// <summary>Plans to return the request's znode to the data that it had before a change. If the znode was deleted since, it also
/// gets its ACL and its type of that time, and so do its missing parents.</summary>
internal sealed class RestorePlans(ConsoleRequest request, ICoordinationClient client)
{
    private readonly List<string> _risks = [];
    private string _consent = "Restore with access only for me";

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
        var restored = await ReadEarlierAsync(request.Path, entry) with { Data = value.Data };
        // A znode whose earlier ACL is unknown is no copy, and is restored only for this user.
        earlier.Add(restored.IsCopy ? await RespectLaterAclAsync(restored, entry, exists: present is not null) : restored);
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
            Consent = _consent,
        };
    }

    // One transaction can create a znode and set its data, or delete it and create another.
    private static bool IsSameZnode(Stat present, HistoryEntry change) =>
        present.Czxid < change.Zxid || (present.Czxid == change.Zxid && change.Kind == ZnodeChangeKind.DataSet);

    // Data that was public needs no protection of its own, so it must not open a znode that was protected later. Other data keeps
    // the protection of its time, but only the user knows whether that locks a later application out.
    private async Task<ZnodeContent> RespectLaterAclAsync(ZnodeContent restored, HistoryEntry change, bool exists)
    {
        var later = exists ? (await client.GetAclAsync(request.Path, request.Token)).Entries : await ReadLastAclAsync(change);
        bool isHidden = later is null || later.Any(DerivedAcl.IsMasked);
        if (later is [var only] && only == Acl.Open)
            return restored;
        if (restored.HasOpenAcl && !isHidden)
            return restored with { Acl = later! };
        if (restored.HasOpenAcl && exists)
            return restored with { KeepsAcl = true };
        if (later is not null && ZnodeContent.AreEqual(later, restored.Acl))
            return restored;
        string known = later is null ? "is hidden from you" : $"is [{string.Join("; ", later.Select(Display.Entry))}]";
        _risks.Add($"{request.Path} gets the ACL of that value, but its latest ACL {known}. Its clients may lose their access.");
        _consent = _risks.Count == 1 ? "Restore with the earlier ACL" : "Restore with these ACLs";
        return restored;
    }

    // Returns the ACL that the znode had at its last deletion; null if that is unknown.
    private async Task<IReadOnlyList<Acl>?> ReadLastAclAsync(HistoryEntry change)
    {
        var search = new HistorySearch(WithDescendants: false, Cursor: "", Max: 1) { Kinds = [ZnodeChangeKind.Deleted] };
        var found = (await request.History.ReadAsync(request, search)).Changes;
        // The search of one page can end before an old deletion.
        var deletion = found is [var last] ? last : change.Kind == ZnodeChangeKind.Deleted ? change : null;
        if (deletion is null)
            return null;
        var before = await request.History.ReadAccessAsync(request, request.Path, deletion.Zxid - 1);
        return before.Znodes is [var znode] ? znode.Acl : null;
    }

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
