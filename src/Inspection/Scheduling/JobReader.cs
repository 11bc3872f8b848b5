using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection.Trees;

namespace Coordination.Inspection.Scheduling;

/// <summary>Finds jobs by the data of their znodes. Their periods lack what released instances have added.</summary>
internal static class JobReader
{
    /// <param name="client">Reads the claims and the controls.</param>
    /// <param name="tree">The znodes to search, with their data.</param>
    /// <param name="cancellationToken">Cancels the search.</param>
    public static async Task<List<DistributedJobStatus>> ReadAsync(
        ICoordinationClient client, IAsyncEnumerable<TreeZnode> tree, CancellationToken cancellationToken)
    {
        var found = new List<(TreeZnode Znode, JobState State)>();
        await foreach (var znode in tree.WithCancellation(cancellationToken))
        {
            if (JobState.TryParse(znode.Data.Span) is { } state)
                found.Add((znode, state));
        }
        return await ReadAhead.SelectAsync(found, job => ReadStatusAsync(client, job.Znode, job.State, cancellationToken))
            .Select(static read => read.Result).ToListAsync(cancellationToken);
    }

    private static async Task<DistributedJobStatus> ReadStatusAsync(
        ICoordinationClient client, TreeZnode job, JobState state, CancellationToken cancellationToken)
    {
        var children = await Task.WhenAll(ReadChildAsync(JobZnodes.ControlName), ReadChildAsync(JobZnodes.RecordName));
        var claims = state.Running.Count == 0 ? null : await ReadClaimsAsync(client, job, cancellationToken);
        var snapshot = new JobSnapshot(
            state, new Znode(job.Data, job.Stat.GetValueOrDefault()), JobControl.TryParse(children[0].Span),
            claims ?? [.. state.Running.Select(static entry => entry.Claim).OfType<string>()])
        {
            Record = TickRecord.TryParse(children[1].Span) ?? TickRecord.Empty,
        };
        return new DistributedJobStatus(job.Path, snapshot, DateTimeOffset.UtcNow);

        async Task<ReadOnlyMemory<byte>> ReadChildAsync(string name) =>
            (await PermittedReads.DataAsync(client, Paths.Child(job.Path, name), cancellationToken)).GetValueOrDefault().Data;
    }

    // Null if the job or its ACL has changed since its data was read. The claim of a tick that has just ended would look lost.
    private static async Task<IReadOnlyList<string>?> ReadClaimsAsync(
        ICoordinationClient client, TreeZnode job, CancellationToken cancellationToken)
    {
        try
        {
            var children = await client.GetChildrenAsync(job.Path, cancellationToken);
            return children.Stat.Mzxid == job.Stat?.Mzxid ? children.Names : null;
        }
        catch (CoordinationException exception) when (exception is NoNodeException or AccessDeniedException)
        {
            return null;
        }
    }
}
