namespace Coordination.Client.Recipes;

/// <summary>The workers of a member, one for each partition in which it has had a role.</summary>
internal sealed class PartitionWorkers(PartitionGroup group, PartitionWork work)
{
    // Each one costs the planner a search of all partitions.
    private const int MaxReported = 100;

    private readonly PartitionWorker?[] _workers = new PartitionWorker?[group.Count];

    /// <summary>Completes when no partition has a role, and all callbacks have returned.</summary>
    internal Task Idle => Task.WhenAll(_workers.OfType<PartitionWorker>().Select(static worker => worker.Idle));

    /// <summary>Gives the callbacks of a lost membership time to return. Each gets that time only once.</summary>
    internal async Task WaitForCallbacksAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(_workers.OfType<PartitionWorker>().Select(static worker => worker.WaitOnceAsync()))
            .WaitAsync(SchedulingRules.MaxStopTime, group.Client.TimeProvider, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Gives each partition the role that an assignment has for a member.</summary>
    internal void Apply(PartitionAssignment assignment, string member)
    {
        int own = assignment.Members.Select(static one => one.Id).ToList().IndexOf(member);
        for (int index = 0; index < _workers.Length; index++)
        {
            int rank = index < assignment.Partitions.Count ? Array.IndexOf(assignment.Partitions[index], own) : -1;
            if (rank < 0)
                _workers[index]?.Assign(PartitionRole.None);
            else
                (_workers[index] ??= new(group, index, work)).Assign(rank == 0 ? PartitionRole.Owner : PartitionRole.Standby);
        }
    }

    /// <returns>The first partitions that are not idle; null for none.</returns>
    internal int[]? FindRunning()
    {
        int[] running = [.. Enumerable.Range(0, _workers.Length).Where(index => _workers[index]?.Idle.IsCompleted == false)];
        return running is [] ? null : [.. running.Take(MaxReported)];
    }
}
