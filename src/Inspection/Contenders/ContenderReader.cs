using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection.Trees;

namespace Coordination.Inspection.Contenders;

/// <summary>Finds the clients that hold something or wait for it, by the names of their znodes.</summary>
/// <param name="client">Reads the znodes of the contenders.</param>
/// <param name="readTree">Lists a znode and everything below it, as <see cref="TreeReader"/> does.</param>
/// <param name="onUnreadable">Receives the znodes that may be contenders or contain some, but must not be read.</param>
internal sealed class ContenderReader(
    ICoordinationClient client, Func<string, CancellationToken, IAsyncEnumerable<TreeZnode>> readTree, Action<string> onUnreadable)
{
    // kazoo keeps the clients that wait for a semaphore beside it, and Curator below it.
    private const string KazooQueue = "-__lock__";
    private const string CuratorQueue = "/locks";
    private const string CuratorLeases = "/leases";

    private readonly List<(string Parent, string Name, RecipeKind Kind)> _found = [];
    private readonly List<Semaphore> _semaphores = [];
    private readonly List<(string Parent, LockDelayMarker Marker)> _markers = [];

    /// <summary>Reads what there is below a path, sorted by path; holders come first.</summary>
    /// <exception cref="NoNodeException">The path does not exist.</exception>
    public async Task<List<Contender>> ReadAsync(string root, CancellationToken cancellationToken)
    {
        await FindAsync(root, cancellationToken);
        if (root != "/")
        {
            try
            {
                await FindAsync(root + KazooQueue, cancellationToken);
            }
            catch (NoNodeException)
            {
                // It is no semaphore of kazoo's.
            }
            catch (AccessDeniedException)
            {
                onUnreadable(root + KazooQueue);
            }
        }
        // A GUID may be the name of anything.
        var leases = _semaphores.Select(static semaphore => semaphore.Leases).ToHashSet();
        _found.RemoveAll(found => found.Kind == RecipeKind.Semaphore && !leases.Contains(found.Parent));
        var queues = (await ReadZnodesAsync(cancellationToken)).ToLookup(static contender => contender.Path);
        var semaphores = _semaphores.Where(semaphore => queues.Contains(semaphore.Leases)).ToList();
        var parts = semaphores.SelectMany(static semaphore => new[] { semaphore.Leases, semaphore.Queue }).ToHashSet();
        var markers = _markers.ToLookup(static one => one.Parent, static one => one.Marker);
        return
        [
            .. semaphores.SelectMany(semaphore => semaphore.Contenders(queues))
                .Concat(queues.Where(queue => !parts.Contains(queue.Key))
                    .SelectMany(queue => ApplyDelays([.. MarkAllHolders(queue)], markers[queue.Key])))
                .OrderBy(static contender => contender.Path, StringComparer.Ordinal),
        ];
    }

    /// <summary>The subtree that contains all contenders of the recipe to which a contender's znode belongs.</summary>
    public static (string Root, int Depth) RootOf(string znode) => Paths.Parent(znode)! switch
    {
        var parent when parent.EndsWith(KazooQueue, StringComparison.Ordinal) && Paths.Name(parent) != KazooQueue =>
            (parent[..^KazooQueue.Length], 1),
        var parent when parent.EndsWith(CuratorLeases, StringComparison.Ordinal)
            || parent.EndsWith(CuratorQueue, StringComparison.Ordinal) => (Paths.Parent(parent)!, 2),
        var parent => (parent, 1),
    };

    private async Task FindAsync(string root, CancellationToken cancellationToken)
    {
        await foreach (var znode in readTree(root, cancellationToken))
        {
            string path = znode.Path;
            if (znode.Stat is null)
                onUnreadable(path);
            string name = Paths.Name(path);
            if (Paths.Parent(path) is not { } parent)
                continue;
            if (LockDelayMarker.TryParse(name, out var marker))
                _markers.Add((parent, marker));
            else if (RecipeName.KindOf(name) is { } kind)
                _found.Add((parent, name, kind));
            else if (path.EndsWith(KazooQueue, StringComparison.Ordinal))
                _semaphores.Add(new Semaphore(path[..^KazooQueue.Length], path[..^KazooQueue.Length], path));
            else if (path.EndsWith(CuratorLeases, StringComparison.Ordinal))
                _semaphores.Add(new Semaphore(parent, path, path[..^CuratorLeases.Length] + CuratorQueue));
        }
    }

    private async Task<List<Contender>> ReadZnodesAsync(CancellationToken cancellationToken)
    {
        var contenders = new List<Contender>(_found.Count);
        await foreach (var (_, contender) in ReadAhead.SelectAsync(_found, found => ReadZnodeAsync(found, cancellationToken)))
        {
            if (contender is not null)
                contenders.Add(contender);
        }
        // The order in which the znodes were created is that of their numbers.
        contenders.Sort(static (one, other) => one.Stat.Czxid.CompareTo(other.Stat.Czxid));
        return contenders;
    }

    private async Task<Contender?> ReadZnodeAsync(
        (string Parent, string Name, RecipeKind Kind) found, CancellationToken cancellationToken)
    {
        string path = Paths.Child(found.Parent, found.Name);
        return await PermittedReads.DataAsync(client, path, cancellationToken) is { } znode
            ? new Contender(found.Parent, found.Kind, IsHolder: false, path, znode.Stat, znode.Data)
            : null;
    }

    /// <summary>A marker without its holder makes the next clients wait. They delete it when they get the lock.</summary>
    private static IEnumerable<Contender> ApplyDelays(List<Contender> queue, IEnumerable<LockDelayMarker> markers)
    {
        var lost = markers.Where(marker => !queue.Exists(contender => Owns(contender, marker))).ToList();
        foreach (var contender in queue)
        {
            var own = markers.FirstOrDefault(marker => Owns(contender, marker)).Delay;
            var awaited = lost.Where(marker => !(marker.IsShared && contender.Kind == RecipeKind.Read))
                .Select(static marker => marker.Delay).DefaultIfEmpty().Max();
            yield return !contender.IsHolder ? contender
                : own == TimeSpan.Zero && awaited > TimeSpan.Zero ? contender with { IsHolder = false, Delay = awaited }
                : contender with { Delay = own };
        }

        static bool Owns(Contender contender, LockDelayMarker marker) =>
            Paths.Name(contender.Znode).StartsWith(marker.Holder, StringComparison.Ordinal);
    }

    /// <summary>Also marks the clients that hold the lock if they ignore other recipes, unless all holders only read.</summary>
    private static IEnumerable<Contender> MarkAllHolders(IEnumerable<Contender> queue)
    {
        var first = queue.GroupBy(RecipeConflict.RecipeOf).SelectMany(MarkHolders).Where(static one => one.IsHolder).ToList();
        var conflicting = first.All(static one => one.Kind == RecipeKind.Read) ? [] : first.Select(one => one.Znode).ToHashSet();
        return MarkHolders(queue).Select(one => one with { MayHold = !one.IsHolder && conflicting.Contains(one.Znode) });
    }

    /// <summary>The first client holds the lock. If it reads, so do those after it, up to the first that writes.</summary>
    private static IEnumerable<Contender> MarkHolders(IEnumerable<Contender> queue)
    {
        bool isFirst = true;
        bool isShared = true;
        foreach (var contender in queue)
        {
            isShared &= contender.Kind == RecipeKind.Read;
            yield return contender with { IsHolder = isFirst || isShared };
            isFirst = false;
        }
    }

    /// <summary>A semaphore: the znode that contains its leases, and that in which clients wait for their turn.</summary>
    private sealed record Semaphore(string Path, string Leases, string Queue)
    {
        public IEnumerable<Contender> Contenders(ILookup<string, Contender> queues)
        {
            var holders = queues[Leases].ToList();
            var waiting = queues[Queue].ToList();
            // Curator's clients create a lease when it is their turn, and keep the turn until the lease counts.
            if (waiting.Count > 0 && holders[^1] is var last && last.Session == waiting[0].Session
                && last.Stat.Czxid > waiting[0].Stat.Czxid)
            {
                holders.RemoveAt(holders.Count - 1);
                waiting[0] = waiting[0] with { Data = last.Data };
            }
            return holders.Select(holder => holder with { Path = Path, IsHolder = true })
                .Concat(waiting.Select(client => client with { Path = Path, Kind = RecipeKind.Semaphore }));
        }
    }
}
