using System.Runtime.CompilerServices;
using Coordination.Client;
using Coordination.Inspection.Trees;
using Coordination.Protocol;

namespace Coordination.Inspection.Scheduling;

/// <summary>Finds the znodes that can be jobs, their parts, or groups of partitions, in a tree without data.</summary>
internal static class SchedulingZnodes
{
    // That of an assignment without members. The state of a job is longer.
    private const int MinDataLength = 50;
    private const int MaxBytesInFlight = 4 << 20;

    /// <summary>Returns them with their data, which is read with the permissions of the client.</summary>
    public static async IAsyncEnumerable<TreeZnode> FindAsync(
        ICoordinationClient client, IAsyncEnumerable<TreeZnode> tree, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var reads = new List<Task<TreeZnode?>>();
        long bytes = 0;
        await foreach (var znode in tree.WithCancellation(cancellationToken))
        {
            if (znode.Stat is not { } stat || !(JobReader.IsProblem(znode) || MayBeState(znode, stat)))
                continue;
            reads.Add(ReadAsync(client, znode, cancellationToken));
            bytes += stat.DataLength;
            if (reads.Count < ReadAhead.MaxInFlight && bytes < MaxBytesInFlight)
                continue;
            foreach (var found in (await Task.WhenAll(reads)).OfType<TreeZnode>())
                yield return found;
            reads.Clear();
            bytes = 0;
        }
        foreach (var found in (await Task.WhenAll(reads)).OfType<TreeZnode>())
            yield return found;
    }

    private static bool MayBeState(TreeZnode znode, Stat stat) => stat.EphemeralOwner == 0
        && (stat.DataLength >= MinDataLength || JobReader.IsPart(znode)) && !JobReader.IsResult(znode.Name);

    // Parsing would cost an exception for the JSON of every other application.
    private static async Task<TreeZnode?> ReadAsync(
        ICoordinationClient client, TreeZnode znode, CancellationToken cancellationToken) =>
        await PermittedReads.DataAsync(client, znode.Path, cancellationToken) is { } read
        && (JobReader.IsPart(znode) || JobReader.IsProblem(znode)
            || read.Data.Span.IndexOf("\"job\""u8) >= 0 || read.Data.Span.IndexOf("\"partitions\""u8) >= 0)
            ? znode with { Stat = read.Stat, Data = read.Data }
            : null;
}
