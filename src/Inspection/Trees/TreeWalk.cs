using Coordination.Client;
using Coordination.Protocol;

namespace Coordination.Inspection.Trees;

/// <summary>Lists a znode and everything below it once, without data: parents first, siblings in order.</summary>
/// <remarks>It lists the next znodes of that order ahead, on all levels, as far as their names are known. The length of a list is
/// not known before its response, so the budget counts a request with the mean length of the lists at its depth.</remarks>
/// <param name="client">Lists the znodes.</param>
/// <param name="maxDepth">How many levels below the root are listed.</param>
/// <param name="skips">Whether a child of this name is left out, with its descendants.</param>
/// <param name="cancellationToken">Cancels the requests.</param>
internal sealed class TreeWalk(
    ICoordinationClient client, int maxDepth, Predicate<string>? skips, CancellationToken cancellationToken)
{
    /// <summary>As many requests as a client has in flight by default.</summary>
    public const int MaxInFlight = 1024;

    private const int MaxBytesAhead = 16 << 20;
    // Distant znodes can fill the budget before the children of nearer ones are known. So the nearest ones need no room in it.
    private const int NearestBytes = 256 << 10;
    private const int BytesPerZnode = 512;
    private const int BytesPerName = 48;
    // Each response at a depth allows this many further requests there.
    private const int Growth = 16;
    private const int MinZnodesPerRefill = 128;

    // It guards the following fields, which responses change.
    private readonly Lock _gate = new();
    private readonly List<DepthFigures> _depths = [];
    // The bytes of the listings that are not returned yet, and the expected bytes of those in flight.
    private long _bytesAhead;
    private int _inFlight;

    /// <exception cref="NoNodeException">The root does not exist.</exception>
    /// <exception cref="AccessDeniedException">The root may not be read.</exception>
    public async IAsyncEnumerable<TreeZnode> ReadAsync(string root)
    {
        Position? next = new Position(new Siblings([root], Parent: null, ParentPath: null, Depth: 0), 0);
        for (int untilRefill = 0; next is { } position; untilRefill--)
        {
            // A refill visits all znodes ahead, so it becomes rarer with their number.
            if (position.Read is null || untilRefill == 0)
                untilRefill = Math.Max(MinZnodesPerRefill, Refill(position) / 4);
            var listing = await position.Read!;
            position.Siblings.Reads[position.Index] = null;
            lock (_gate)
                _bytesAhead -= listing.Bytes;
            if (listing.Znode is { } znode)
                yield return znode;
            next = position.Next(listing.Children);
        }
    }

    /// <returns>How many znodes ahead are listed or requested.</returns>
    private int Refill(Position first)
    {
        long bytesBefore = 0;
        int count = 0;
        for (Position? next = first; next is { } position; count++)
        {
            if (position.Read is null && !TryStart(position, bytesBefore))
                break;
            var listing = position.Read!.IsCompletedSuccessfully ? position.Read.Result : null;
            bytesBefore += listing?.Bytes ?? _depths[position.Siblings.Depth].MeanBytes;
            next = position.Next(listing?.Children);
        }
        return count;
    }

    // The znode that is returned next has no bytes before it, and always starts.
    private bool TryStart(Position position, long bytesBefore)
    {
        DepthFigures depth;
        long expected;
        lock (_gate)
        {
            if (_depths.Count == position.Siblings.Depth)
                _depths.Add(new DepthFigures());
            depth = _depths[position.Siblings.Depth];
            expected = depth.MeanBytes;
            bool fits = _bytesAhead + expected <= MaxBytesAhead || bytesBefore + expected <= NearestBytes;
            if (bytesBefore > 0 && !(fits && _inFlight < MaxInFlight && depth.InFlight < Growth * (depth.Responses + 1)))
                return false;
            _bytesAhead += expected;
            _inFlight++;
            depth.InFlight++;
        }
        position.Siblings.Reads[position.Index] = ListAndCountAsync(position, depth, expected);
        return true;
    }

    private async Task<Listing> ListAndCountAsync(Position position, DepthFigures depth, long expected)
    {
        var listing = await ListAsync(position);
        lock (_gate)
        {
            _bytesAhead += listing.Bytes - expected;
            _inFlight--;
            depth.AddResponse(listing.Bytes);
        }
        return listing;
    }

    private async Task<Listing> ListAsync(Position position)
    {
        var (siblings, index) = position;
        string name = siblings.Names[index];
        string path = siblings.ParentPath is { } parent ? Paths.Child(parent, name) : name;
        long bytes = BytesPerZnode + (sizeof(char) * path.Length);
        try
        {
            var children = await client.GetChildrenAsync(path, cancellationToken);
            string[] names = siblings.Depth < maxDepth ? Select(children.Names) : [];
            foreach (string child in names)
                bytes += BytesPerName + (sizeof(char) * child.Length);
            var below = names.Length == 0 ? null : new Siblings(names, position, path, siblings.Depth + 1);
            return new Listing(ZnodeWith(children.Stat), below, bytes);
        }
        catch (NoNodeException) when (siblings.Depth > 0)
        {
            return new Listing(null, null, bytes);
        }
        catch (AccessDeniedException) when (siblings.Depth > 0)
        {
            return new Listing(ZnodeWith(null), null, bytes);
        }

        TreeZnode ZnodeWith(Stat? stat) => new(path, name, siblings.Depth, index == siblings.Names.Length - 1, stat, default, []);
    }

    private string[] Select(IReadOnlyList<string> children)
    {
        string[] names = skips is null ? [.. children] : [.. children.Where(name => !skips(name))];
        Array.Sort(names, StringComparer.Ordinal);
        return names;
    }

    /// <param name="Znode">Null if it was deleted meanwhile.</param>
    /// <param name="Children">Null if none is listed.</param>
    /// <param name="Bytes">About how much memory it occupies.</param>
    private sealed record Listing(TreeZnode? Znode, Siblings? Children, long Bytes);

    private sealed record Siblings(string[] Names, Position? Parent, string? ParentPath, int Depth)
    {
        /// <summary>The listing of each name, from its request until it is returned.</summary>
        public Task<Listing>?[] Reads { get; } = new Task<Listing>?[Names.Length];
    }

    private readonly record struct Position(Siblings Siblings, int Index)
    {
        public Task<Listing>? Read => Siblings.Reads[Index];

        /// <summary>Returns the znode that follows this one; null at the end of the tree.</summary>
        /// <param name="children">The children of this znode; null if it has none, or if they are not known yet.</param>
        public Position? Next(Siblings? children)
        {
            if (children is not null)
                return new Position(children, 0);
            for (Position? level = this; level is { Siblings: var siblings, Index: var index }; level = siblings.Parent)
            {
                if (index + 1 < siblings.Names.Length)
                    return new Position(siblings, index + 1);
            }
            return null;
        }
    }

    private sealed class DepthFigures
    {
        private long _bytes;
        private volatile int _meanBytes = BytesPerZnode;

        public int InFlight { get; set; }

        public long Responses { get; private set; }

        public int MeanBytes => _meanBytes;

        public void AddResponse(long bytes)
        {
            InFlight--;
            Responses++;
            _bytes += bytes;
            _meanBytes = (int)Math.Min(_bytes / Responses, MaxBytesAhead);
        }
    }
}
