using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection.Trees;

namespace Coordination.Inspection.Scheduling;

/// <summary>A <see cref="DistributedJob"/>.</summary>
/// <param name="Path">Its znode.</param>
/// <param name="Schedule">The description of its schedule.</param>
/// <param name="Next">The first tick that no instance has claimed. It is in the past if no instance runs.</param>
/// <param name="Running">The ticks without a result.</param>
/// <param name="Last">The result of the latest tick that has run.</param>
internal sealed record JobStatus(
    string Path, string Schedule, DateTimeOffset? Next, IReadOnlyList<TickStatus> Running, JobResult? Last);

/// <summary>A tick without a result.</summary>
/// <param name="Tick">The tick.</param>
/// <param name="Owner">The instance that runs it; null if it waits for a takeover.</param>
/// <param name="Attempt">The number of the latest attempt.</param>
/// <param name="Started">When that started.</param>
internal sealed record TickStatus(DateTimeOffset Tick, string? Owner, int Attempt, DateTimeOffset Started);

/// <summary>Finds jobs by the data of their znodes.</summary>
internal static class JobReader
{
    /// <param name="client">Reads the claims.</param>
    /// <param name="tree">The znodes to search, with their data.</param>
    /// <param name="cancellationToken">Cancels the search.</param>
    public static async Task<List<JobStatus>> ReadAsync(
        ICoordinationClient client, IAsyncEnumerable<TreeZnode> tree, CancellationToken cancellationToken)
    {
        var jobs = new List<JobStatus>();
        await foreach (var znode in tree.WithCancellation(cancellationToken))
        {
            if (JobState.TryParse(znode.Data.Span) is not { } state)
                continue;
            var claims = state.Running.Count == 0 ? null : await ReadClaimsAsync(client, znode, cancellationToken);
            var running = state.Running.Select(entry => new TickStatus(
                entry.Tick, entry.Claim is { } claim && claims?.Contains(claim) != false ? entry.Owner : null, entry.Attempt,
                entry.Started));
            jobs.Add(new JobStatus(znode.Path, state.Schedule, state.Next, [.. running], state.Last));
        }
        return jobs;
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
