using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Coordination.Client;
using Coordination.Inspection;

namespace Coordination.Tool.Commands.Data.Watching;

/// <summary>Follows a subtree with the watches of ZooKeeper 3.5, which report only one change each.</summary>
/// <remarks>Each notification makes it read the znode again, so several quick changes become one.</remarks>
internal sealed class OneTimeWatches(ICoordinationClient client, string root)
{
    private readonly Channel<string> _changed = Channel.CreateUnbounded<string>();
    private readonly Dictionary<string, KnownZnode> _known = [];

    public async IAsyncEnumerable<ZnodeChange> WatchAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var _ in ReadAsync(root, cancellationToken))
        {
            // What exists already is not a change.
        }
        await foreach (string path in _changed.Reader.ReadAllAsync(cancellationToken))
        {
            await foreach (var change in ReadAsync(path, cancellationToken))
                yield return change;
        }
    }

    /// <summary>Reads a znode, and those of its children that are new or gone, and so on.</summary>
    private async IAsyncEnumerable<ZnodeChange> ReadAsync(string start, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var paths = new Stack<string>([start]);
        while (paths.TryPop(out string? path))
        {
            var before = _known.GetValueOrDefault(path);
            var (now, data) = await ReadZnodeAsync(path, cancellationToken);
            if (now is null)
                _known.Remove(path);
            else
                _known[path] = now;
            if (now is null && before is not null)
                yield return new ZnodeChange(ZnodeChangeKind.Deleted, path, -1) { IsDataKnown = true };
            else if (now is not null && now.Czxid != before?.Czxid)
                yield return new ZnodeChange(ZnodeChangeKind.Created, path, now.Czxid) { IsDataKnown = true, Data = data };
            else if (now is not null && now.Mzxid != before!.Mzxid)
                yield return new ZnodeChange(ZnodeChangeKind.DataSet, path, now.Mzxid) { IsDataKnown = true, Data = data };
            var changed = new HashSet<string>(before?.Children ?? []);
            changed.SymmetricExceptWith(now?.Children ?? []);
            foreach (string name in changed.OrderDescending(StringComparer.Ordinal))
                paths.Push(Paths.Child(path, name));
        }
    }

    private async Task<(KnownZnode? Znode, ReadOnlyMemory<byte> Data)> ReadZnodeAsync(string path, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var znode = await client.GetDataAsync(path, Take, cancellationToken);
                var children = await client.GetChildrenAsync(path, Take, cancellationToken);
                return (new KnownZnode(znode.Stat.Czxid, znode.Stat.Mzxid, children.Names), znode.Data);
            }
            catch (AccessDeniedException)
            {
                return (null, default);
            }
            catch (NoNodeException)
            {
                // The watch of the parent reports when another znode appears again.
                if (path != root || await client.ExistsAsync(path, Take, cancellationToken) is null)
                    return (null, default);
            }
        }
    }

    private void Take(WatchEvent change) => _changed.Writer.TryWrite(change.Path);

    private sealed record KnownZnode(long Czxid, long Mzxid, IReadOnlyList<string> Children);
}
