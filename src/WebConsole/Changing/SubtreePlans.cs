using System.Text;
using Coordination.Client.Recipes;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Trees;
using Coordination.WebConsole.Pages;

namespace Coordination.WebConsole.Changing;

/// <summary>Plans the changes of subtrees: copy, rename and delete. Each must fit into one transaction.</summary>
internal sealed class SubtreePlans(ConsoleRequest request, ICoordinationClient client)
{
    private const int MaxZnodes = 10_000;
    private const int RequestOverhead = 128;
    private const string RemoveCommand = "coordination rm -r";

    private int _znodes;
    private long _bytes;

    /// <summary>Plans to delete children of the request's znode; without names, the znode itself.</summary>
    public async Task<ChangePlan> DeleteAsync(IReadOnlyList<string> names)
    {
        if (names.Any(static name => name.Length == 0 || name.Contains('/')))
            throw ConsoleException.BadRequest("Only children of the znode can be selected.");
        string[] roots = names.Count == 0 ? [request.Path] : [.. names.Distinct().Select(name => Paths.Child(request.Path, name))];
        var znodes = new List<TreeZnode>();
        foreach (string root in roots)
            znodes.AddRange(await ListAsync(CheckRemovable(RequestPaths.Check(root)), withData: false, RemoveCommand));
        int ephemerals = znodes.Count(IsEphemeral);
        var deletions = await PlanDeletionAsync(znodes.Select(static znode => (znode.Path, znode.Stat)));
        CheckLength(deletions, counterLength: 0, RemoveCommand);
        return new ChangePlan($"Delete {Count(znodes.Count)}.", deletions, Paths.Parent(roots[0])!)
        {
            Warnings = ephemerals == 0 ? [] :
            [
                $"Ephemeral znodes among them: {ephemerals:N0}. Their clients may not notice the deletion, and may continue "
                + "as if they held a lock.",
            ],
        };
    }

    /// <summary>Plans to copy the request's znode with its descendants, and for a rename to delete them.</summary>
    public async Task<ChangePlan> CopyAsync(string target, bool isRename)
    {
        var copy = new SubtreeCopy(client, request.Path, client, RequestPaths.Check(target));
        await CheckAsync(copy);
        string command = isRename ? "coordination mv" : "coordination cp";
        // The Stats show whether the data fits, before it is read.
        var listing = await ListAsync(copy.SourcePath, withData: true, command);
        if (isRename)
            await copy.CheckMoveAsync(listing.ToAsyncEnumerable(), request.Token);
        (_znodes, _bytes) = (0, 0);
        var sources = new List<(string Path, Stat? Stat)>();
        var tree = copy.CreateReader((path, stat) => sources.Add(Admit(path, stat, withData: true, command)));
        var znodes = await copy.ReadAsync(tree, request.Token).ToListAsync(request.Token);
        if (tree.Unreadable.Count > 0)
            throw new AccessDeniedException("getData", tree.Unreadable.First);
        var parents = await NewParents.PlanAsync(client, target, znodes[0].Acl, request.Token, ZnodePlans.MaxNewParents);
        var creations = parents.Contents().Concat(znodes)
            .Select(static znode => new TreeChange(ChangeKind.Create, znode.Path, After: znode));
        List<PlannedChange> removal = isRename ? [.. await PlanQuotasAsync(copy), .. await PlanDeletionAsync(sources)] : [];
        var writes = new PlannedWrites(request, client, copy.Losses);
        var changes = await writes.PlanAsync([.. creations], removal);
        CheckLength(changes, writes.CounterLength, command);
        string[] losses = [.. copy.Losses.Texts.Select(Display.Sentence)];
        string[] notes = [.. new[] { tree.EphemeralsNote, parents.Warning }.OfType<string>().Select(Display.Sentence)];
        string summary = $"{(isRename ? "Move" : "Copy")} {Count(znodes.Count)} from {copy.SourcePath} to {target}.";
        return new ChangePlan(summary, changes, target)
        {
            Warnings = isRename ? notes : [.. notes, .. losses],
            Risks = isRename ? losses : [],
            Consent = "Accept this loss",
        };
    }

    private static Task<List<PlannedChange>> PlanDeletionAsync(IEnumerable<(string Path, Stat? Stat)> znodes) =>
        SubtreeDeletion.PlanAsync(znodes.ToAsyncEnumerable(), DeleteOf);

    private static PlannedChange DeleteOf(string path, Stat stat) => new(PlannedChange.Delete, path) { Basis = stat };

    private static bool IsEphemeral(TreeZnode znode) => znode.Stat!.Value.EphemeralOwner != 0;

    private static string Count(int znodes) => Display.Count(znodes, "znode", "znodes");

    private async Task CheckAsync(SubtreeCopy copy)
    {
        string root = ServerPaths.RootOf(client);
        SubtreeCopy.CheckPaths(root + copy.SourcePath, root + copy.TargetPath);
        if (await copy.HasTargetAsync(request.Token))
            throw new NodeExistsException("create", copy.TargetPath);
        if (SubtreeCopy.Overlap(copy.SourcePath, copy.TargetPath))
            throw SubtreeCopy.OverlapFailure(copy.SourcePath, copy.TargetPath);
    }

    private async Task<IEnumerable<PlannedChange>> PlanQuotasAsync(SubtreeCopy move)
    {
        if (!await QuotaMove.IsNeededAsync(client, move.SourcePath, request.Token))
            return [];
        if (ServerPaths.RootOf(client).Length > 0)
        {
            move.Losses.AddQuota(move.SourcePath, "quotas are outside the root of this console; use coordination mv");
            return [];
        }
        var quotas = await QuotaMove.PlanAsync(move, move.Losses, request.Token);
        // The server updates the usage with each write, including those of this transaction. So any version is deleted.
        var any = new Stat { Version = ICoordinationClient.AnyVersion };
        return [.. quotas.Creations.Select(PlannedWrites.CreateOf), .. quotas.Deletions.Select(path => DeleteOf(path, any))];
    }

    private async Task<List<TreeZnode>> ListAsync(string root, bool withData, string command)
    {
        var znodes = new List<TreeZnode>();
        await foreach (var znode in request.Server.ReadTreeAsync(request, root))
        {
            Admit(znode.Path, znode.Stat ?? throw new AccessDeniedException("getChildren", znode.Path), withData, command);
            znodes.Add(znode);
        }
        return znodes;
    }

    private (string, Stat) Admit(string path, Stat stat, bool withData, string command)
    {
        _bytes += Encoding.UTF8.GetByteCount(path) + (withData ? stat.DataLength : 0);
        if (++_znodes + stat.NumChildren <= MaxZnodes && _bytes <= request.Server.MaxRequestLength)
            return (path, stat);
        throw TooLarge(command);
    }

    private void CheckLength(List<PlannedChange> changes, long counterLength, string command)
    {
        long root = Encoding.UTF8.GetByteCount(ServerPaths.RootOf(client));
        if (RequestOverhead + counterLength + changes.Sum(change => root + change.Length) > request.Server.MaxRequestLength)
            throw TooLarge(command);
    }

    private ConsoleException TooLarge(string command) => new(
        StatusCodes.Status413PayloadTooLarge,
        $"The console changes at most {MaxZnodes:N0} znodes and {request.Server.MaxRequestLength:N0} bytes at once, in one "
        + $"transaction. For more, use the command {command}.");

    private string CheckRemovable(string path) => ServerPaths.IsPermanent(client, path)
        ? throw ConsoleException.BadRequest(path == "/" ? "The root cannot be deleted." : $"{path} belongs to the server.")
        : path;
}
