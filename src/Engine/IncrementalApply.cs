using Coordination.Engine.Log;
using Coordination.Engine.Quotas;
using Coordination.Engine.Tree;

namespace Coordination.Engine;

/// <summary>Applies an entry in chunks, so that readers need not wait for all of it. Used if the entry has many changes or many
/// watchers, or sets a quota whose usage must be measured.</summary>
/// <remarks>
/// <para>Until <see cref="End"/>, the entry does not count as applied: <see cref="CoordinationState.LastZxid"/> does not
/// change, and clients may only read what <see cref="CoordinationState.IsSettled"/>.</para>
/// <para>Events are sent after all changes, but before clients can read them. So a client that receives one event cannot read a
/// znode that the entry is still to change.</para>
/// </remarks>
internal sealed class IncrementalApply
{
    private const int MaxAtOnce = 256;

    private readonly CoordinationState _state;
    private readonly EntryHeader _header;
    private readonly LogEntry _entry;
    private readonly List<ChangeResult>? _results;
    private readonly long _closedSession;
    private ChangeList.Reader _changes;
    private int _changeCount;
    private bool _isChanged;

    internal IncrementalApply(CoordinationState state, in LogEntry entry, List<ChangeResult> results)
    {
        _state = state;
        _header = entry.Header;
        _entry = entry;
        _results = results;
        _results.Clear();
        _changes = entry.Change.Items.Read();
        if (entry.Change.Kind == EntryKind.CloseSession)
        {
            _closedSession = entry.Change.SessionId;
            _state.ReleaseEphemerals(_closedSession);
        }
        _state.Watches.DeferEvents();
    }

    /// <summary>Continues an entry whose changes are made, but whose events are deferred or whose quotas are not
    /// measured.</summary>
    internal IncrementalApply(CoordinationState state, in EntryHeader header)
    {
        _state = state;
        _header = header;
        _isChanged = true;
    }

    /// <summary>Whether an entry has so many changes that it should be applied incrementally.</summary>
    public static bool IsLong(in LogEntry entry) =>
        entry.Change.Kind is EntryKind.Multi or EntryKind.CloseSession && entry.Change.Items.Count > MaxAtOnce;

    internal long Zxid => _header.Zxid;

    /// <summary>Measures the usage of new quotas, if that is the next step. Otherwise does nothing.</summary>
    /// <remarks>Call it without the replica's lock, so that readers do not wait; but nothing else may change the state
    /// meanwhile. It is optional: <see cref="TryComplete"/> measures the usage if it is not called.</remarks>
    public void Count()
    {
        if (_isChanged)
            _state.Quotas.MeasureNew();
    }

    /// <summary>Adds the usage of a quota that the entry sets, so that it need not be measured.</summary>
    internal void Expect(in QuotaUsage usage) => _state.Quotas.Expect(usage);

    /// <summary>Makes up to <paramref name="max"/> changes, or sends as many events. The caller holds the replica's lock.
    /// Returns whether only <see cref="End"/> is left.</summary>
    public bool TryComplete(int max)
    {
        if (!_isChanged)
        {
            Change(ref max);
            // Returns, so that the caller can measure new quotas without the lock.
            if (!_isChanged || _state.Quotas.HasNew)
                return false;
        }
        if (_state.Quotas.HasNew)
            _state.Quotas.ShowNew();
        return _state.Watches.TryDispatchDeferred(max);
    }

    /// <summary>Makes the changes readable. The caller holds the replica's lock.</summary>
    public void End()
    {
        if (_closedSession != 0)
            _state.EndSession(_closedSession);
        if (_entry.Once.IsGiven)
            _state.StoreResponse(_entry, _results!);
        _state.Quotas.ClearExpected();
        _state.EndEntry(_header);
    }

    private void Change(ref int max)
    {
        for (; max > 0 && !_isChanged; max--)
        {
            if (_closedSession != 0 && _changeCount++ % ZnodeIndex.PrefetchCount == 0)
                _state.Tree.Prefetch(_changes);
            if (_changes.TryRead(out var change))
                _state.Apply(_header, change, _results!);
            else
                _isChanged = true;
        }
        // Closing a session has no results.
        if (_closedSession != 0)
            _results!.Clear();
    }
}
