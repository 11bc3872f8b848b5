using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Engine.Validation;
using Coordination.Storage;

namespace Coordination.Server.Writing;

/// <summary>Applies committed rows to the replica, in steps between which readers and the validation continue.</summary>
/// <remarks>One thread calls it.</remarks>
internal sealed class RowApplier(
    PipelineGate gate, PipelineCapacity capacity, Replica replica, WriteValidator validator, BatchQueue batches)
{
    private const int RequestsPerLock = 64;
    private const int ChangesPerLock = 512;

    private readonly List<ChangeResult> _results = [];

    /// <summary>Applies a batch that this silo has validated and committed, and completes its requests.</summary>
    /// <param name="row">Its row; null if all of its requests were rejected, so that it has none.</param>
    public void ApplyBatch(PipelineBatch batch, LogRow? row)
    {
        var reader = new BatchReader(batch.Writer.Body);
        int next = 0;
        while (next < batch.Items.Count)
        {
            IncrementalApply? application;
            lock (gate)
            {
                using (replica.Lock.EnterWrite())
                    application = ApplySome(batch.Items, ref next, ref reader);
                validator.Applied(replica.LastZxid);
            }
            if (application is not null)
                ApplyIncrementally(application, batch.Items[next++]);
        }
        if (row is { } applied)
            replica.EndRow(applied);
        else
            replica.RunCallbacks();
        batches.Release(batch);
    }

    /// <summary>Applies a row for which this silo has no batch: that of another silo, or of the leader's writer.</summary>
    /// <param name="listener">Completes the forwarded requests that the row decides.</param>
    public void ApplyRow(LogRow row, IDecisionListener? listener = null)
    {
        ApplyEntries(row, listener);
        replica.EndRow(row);
    }

    /// <summary>Like <see cref="ApplyRow"/>, but the replica's tail stays where it is.</summary>
    public void ApplyEntries(LogRow row, IDecisionListener? listener = null)
    {
        var application = new IncrementalRowApply(replica, row, _results, listener);
        bool isApplied = false;
        while (!isApplied)
        {
            replica.Lock.YieldToReaders();
            lock (gate)
            {
                application.Count();
                int limit = listener is null || application.IsInEntry ? ChangesPerLock : RequestsPerLock;
                using (replica.Lock.EnterWrite())
                    isApplied = application.TryComplete(limit);
                if (isApplied)
                    capacity.OpenIfHalfFree();
                else if (application.IsInEntry)
                    capacity.Close();
            }
        }
    }

    // Returns null if the requests up to next are applied, otherwise the incremental application of the request at next.
    private IncrementalApply? ApplySome(List<PipelineBatch.Item> items, ref int next, ref BatchReader reader)
    {
        int end = Math.Min(items.Count, next + RequestsPerLock);
        for (; next < end; next++)
        {
            if (Apply(items[next], ref reader) is { } application)
                return application;
            items[next].Complete(replica, _results);
        }
        return null;
    }

    private IncrementalApply? Apply(in PipelineBatch.Item item, ref BatchReader reader)
    {
        _results.Clear();
        // An entry that begins an epoch has no request of its own. It is applied with the first request that depends on it, even a
        // rejected one.
        while (replica.LastZxid < item.ValidationResult.Zxid && reader.TryRead(out var entry))
        {
            if (replica.Apply(entry, _results) is { } rest)
                return rest;
        }
        return null;
    }

    // Requests that are validated between the steps treat all changes of the entry as in flight until the last step.
    private void ApplyIncrementally(IncrementalApply application, in PipelineBatch.Item item)
    {
        lock (gate)
            validator.Prepare(application);
        bool isDone = false;
        while (!isDone)
        {
            replica.Lock.YieldToReaders();
            lock (gate)
            {
                capacity.Close();
                application.Count();
                using (replica.Lock.EnterWrite())
                {
                    isDone = application.TryComplete(ChangesPerLock);
                    if (isDone)
                    {
                        replica.End(application);
                        item.Complete(replica, _results);
                    }
                }
                validator.Applied(replica.LastZxid);
            }
        }
    }
}
