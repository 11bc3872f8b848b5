using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Storage;

namespace Coordination.Server;

/// <summary>Applies a row of another writer in steps, between which readers can enter the lock.</summary>
/// <param name="listener">Receives the decisions of the row; null if this silo has forwarded no requests.</param>
internal sealed class IncrementalRowApply(Replica replica, LogRow row, List<ChangeResult> results, IDecisionListener? listener)
{
    private BatchReader? _reader;
    private DecisionReader _decisions;
    // The decision whose entry is being applied; null if the entry has none.
    private Decision? _decision;
    // The entry that is partially applied; null if there is none.
    private IncrementalApply? _entry;

    /// <summary>Whether an entry is partially applied.</summary>
    public bool IsInEntry => _entry is not null;

    /// <inheritdoc cref="IncrementalApply.Count"/>
    public void Count() => _entry?.Count();

    /// <summary>Applies the next entries, or changes of a long entry. The caller holds the replica's lock for writing.</summary>
    /// <param name="limit">The maximum number of entries, or of changes of one entry.</param>
    /// <returns>Whether the whole row is applied.</returns>
    /// <exception cref="LogCorruptException">The row contains invalid data.</exception>
    public bool TryComplete(int limit)
    {
        try
        {
            bool isApplied = Apply(limit);
            if (isApplied)
                ReplicaLoader.CheckEnd(replica.State, row);
            return isApplied;
        }
        catch (Exception e) when (ReplicaLoader.IsInvalidData(e))
        {
            throw ReplicaLoader.InvalidRow(row, e);
        }
    }

    private bool Apply(int limit)
    {
        if (_entry is not null)
        {
            if (!_entry.TryComplete(limit))
                return false;
            replica.End(_entry);
            _entry = null;
            Report(default);
        }
        var reader = _reader ?? Begin();
        try
        {
            for (; limit > 0; limit--)
            {
                _decision = _decisions.TryRead(out var decision) ? decision : null;
                if (_decision is { Kind: not DecisionKind.Applied })
                {
                    results.Clear();
                    Report(default);
                    continue;
                }
                if (!reader.TryRead(out var entry))
                    return _decision is null ? true : throw new InvalidOperationException("an applied request has no entry");
                _entry = replica.Apply(entry, results);
                if (_entry is not null)
                    return false;
                Report(entry.Change);
            }
            return false;
        }
        finally
        {
            _reader = reader;
        }
    }

    private BatchReader Begin()
    {
        var reader = new BatchReader(row.Body);
        _decisions = new DecisionReader(listener is null ? default : reader.Decisions);
        return reader;
    }

    private void Report(in Change change)
    {
        if (_decision is { } decision)
            listener!.Decided(decision, change, results);
    }
}

/// <summary>Receives the outcomes of forwarded requests, each at its place between the entries of the row.</summary>
internal interface IDecisionListener
{
    /// <summary>Called under the replica's lock.</summary>
    /// <param name="change">The change of a request that was applied in one step; otherwise the default value.</param>
    /// <param name="results">The results of its changes.</param>
    void Decided(in Decision decision, in Change change, List<ChangeResult> results);
}
