using System.Globalization;
using System.Text;
using Coordination.Client.Recipes;
using Coordination.Inspection.Trees;

namespace Coordination.WebConsole.Changing;

/// <summary>Plans the changes of subtrees: copy, rename and delete. Each must fit into one transaction.</summary>
internal sealed class SubtreePlans(ConsoleRequest request, ICoordinationClient client)
{
    private const int MaxZnodes = 10_000;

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
            znodes.AddRange(await ListAsync(CheckRemovable(RequestPaths.Check(root)), withData: false, "coordination rm -r"));
        int ephemerals = znodes.Count(IsEphemeral);
        return new ChangePlan($"Delete {Count(znodes.Count)}.", await PlanDeletionAsync(znodes), Paths.Parent(roots[0])!)
        {
            Warnings = ephemerals == 0 ? [] :
            [
                $"Ephemeral znodes among them: {ephemerals:N0}. Their clients may not notice the deletion, and may continue "
                + "as if they held a lock.",
            ],
        };
    }

    /// <summary>Plans to copy the request's znode with its descendants and their ACLs, and for a rename to delete them.</summary>
    public async Task<ChangePlan> CopyAsync(string target, bool isRename)
    {
        string source = isRename ? CheckRemovable(request.Path) : request.Path;
        if (RequestPaths.Check(target).StartsWith(Paths.Child(source, ""), StringComparison.Ordinal))
            throw ConsoleException.BadRequest($"{target} is below {source}. Choose a path outside of it.");
        var single = new ZnodePlans(request, client);
        await single.ExpectMissingAsync(target);
        string command = isRename ? "coordination mv" : "coordination cp";
        // The Stats show whether the data fits, before it is read.
        await ListAsync(source, withData: true, command);
        (_znodes, _bytes) = (0, 0);
        var znodes = await new TreeReader(client) { WithData = true, WithAcl = true }.ReadAsync(source, request.Token)
            .Select(znode => Admit(znode, withData: true, command)).ToListAsync(request.Token);
        if (znodes.Find(znode => IsEphemeral(znode) && (isRename || znode.Depth == 0)) is { } ephemeral)
            throw new ConsoleException(StatusCodes.Status409Conflict, $"{ephemeral.Path} is ephemeral and belongs to its session.");
        int ephemerals = znodes.RemoveAll(IsEphemeral);
        List<string> warnings = ephemerals == 0 ? [] : [$"Ephemeral znodes are left out: {ephemerals:N0}."];
        if (FindResetCounter(znodes) is { } queue)
        {
            warnings.Add(
                $"The copy of {queue} repeats sequential numbers, so new children can fail or sort first. {command} keeps them.");
        }
        var copies = znodes.Select(znode => new PlannedChange(PlannedChange.Create, target + znode.Path[source.Length..])
        {
            Data = znode.Data,
            Options = new CreateOptions { Acl = ZnodePlans.CheckAcl(znode.Path, znode.Acl) },
            Basis = znode.Stat!.Value,
        });
        return new ChangePlan(
            $"{(isRename ? "Move" : "Copy")} {Count(znodes.Count)} from {source} to {target}.",
            [.. await single.CreateParentsAsync(target), .. copies, .. await PlanDeletionAsync(isRename ? znodes : [])], target)
        {
            Warnings = warnings,
        };
    }

    // The next sequential number of a copy is its number of children.
    private static string? FindResetCounter(List<TreeZnode> znodes)
    {
        const int digits = 10;
        return znodes.Where(static znode => znode.Depth > 0).GroupBy(static znode => Paths.Parent(znode.Path)!)
            .FirstOrDefault(static children => HasUsed(children, children.Count()))?.Key;

        static bool HasUsed(IEnumerable<TreeZnode> children, int next) => children.Any(child => child.Name.Length >= digits
            && int.TryParse(child.Name.AsSpan(^digits), NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            && number >= next);
    }

    private async Task<List<TreeZnode>> ListAsync(string root, bool withData, string command) =>
        await request.Server.ReadTreeAsync(request, root).Select(znode => Admit(znode, withData, command))
            .ToListAsync(request.Token);

    private TreeZnode Admit(TreeZnode znode, bool withData, string command)
    {
        var stat = znode.Stat ?? throw new AccessDeniedException("getChildren", znode.Path);
        _bytes += Encoding.UTF8.GetByteCount(znode.Path) + (withData ? stat.DataLength : 0);
        if (++_znodes + stat.NumChildren <= MaxZnodes && _bytes <= request.Server.MaxRequestLength)
            return znode;
        throw new ConsoleException(
            StatusCodes.Status413PayloadTooLarge,
            $"The console changes at most {MaxZnodes:N0} znodes and {request.Server.MaxRequestLength:N0} bytes at once, in one "
            + $"transaction. For more, use the command {command}.");
    }

    private static Task<List<PlannedChange>> PlanDeletionAsync(List<TreeZnode> znodes) => SubtreeDeletion.PlanAsync(
        znodes.Select(static znode => (znode.Path, znode.Stat)).ToAsyncEnumerable(),
        static (path, stat) => new PlannedChange(PlannedChange.Delete, path) { Basis = stat });

    private static string CheckRemovable(string path) =>
        path == "/" ? throw ConsoleException.BadRequest("The root cannot be deleted or renamed.") : path;

    private static bool IsEphemeral(TreeZnode znode) => znode.Stat!.Value.EphemeralOwner != 0;

    private static string Count(int znodes) => znodes == 1 ? "1 znode" : $"{znodes:N0} znodes";
}
