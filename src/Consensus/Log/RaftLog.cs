namespace Coordination.Consensus.Log;

/// <summary>The log of a member: the stored entries and those that are not flushed yet.</summary>
internal sealed class RaftLog
{
    private const int StartReadBytes = 1 << 20;

    private readonly IEntryStore _store;
    private readonly UnflushedEntries _unflushed;
    // Uncommitted entries that change the members, in order.
    private readonly List<Entry> _membershipChanges = [];

    public RaftLog(IEntryStore store, PersistentState state)
    {
        _store = store;
        Last = store.Last;
        CommittedMembership = state.Membership;
        _unflushed = new UnflushedEntries(Last.Index + 1);
        Committed = Find(state.Commit) ?? throw new InvariantViolationException(
            $"Entry {state.Commit} is committed, but it is not in the log, which ends at {Last}");
        for (long next = Commit + 1; next <= Last.Index;)
        {
            var entries = store.Read(next, Last.Index, StartReadBytes);
            if (entries.Count == 0)
                throw new InvariantViolationException($"The store cannot read the uncommitted entry {next}");
            _membershipChanges.AddRange(entries.Where(entry => entry.Membership is not null));
            next += entries.Count;
        }
    }

    /// <summary>The last entry; the default value if the log is empty.</summary>
    public EntryId Last { get; private set; }

    /// <summary>The last entry that is known to be committed. It never moves back.</summary>
    public EntryId Committed { get; private set; }

    public long Commit => Committed.Index;

    /// <summary>The members as of <see cref="Commit"/>.</summary>
    public Membership CommittedMembership { get; private set; }

    /// <summary>The members as of the last entry. A change takes effect before it is committed, so that the remaining members never
    /// need the vote of a removed one.</summary>
    public Membership Membership => _membershipChanges.Count > 0 ? _membershipChanges[^1].Membership! : CommittedMembership;

    public bool IsMembershipChanging => _membershipChanges.Count > 0;

    /// <summary>The index up to which the log is on disk.</summary>
    public long Flushed => IsInstalling ? 0 : _unflushed.First - 1;

    /// <summary>Whether a checkpoint is being installed.</summary>
    public bool IsInstalling => _unflushed.Checkpoint is not null;

    public UnflushedEntries Unflushed => _unflushed;

    /// <returns>Null if the log does not contain the index, or if it was trimmed.</returns>
    public EntryId? Find(long index)
    {
        if (index > Last.Index)
            return null;
        if (index >= _unflushed.First)
            return _unflushed[index].Id;
        if (_unflushed.Checkpoint is { } checkpoint)
            return index == checkpoint.Last.Index ? checkpoint.Last : null;
        return _store.Find(index);
    }

    /// <summary>Whether a member can lead. It can until its removal is committed, since the others may lack the entry that removes
    /// it.</summary>
    public bool CanLead(MemberId member) => Membership.IsVoter(member) || CommittedMembership.IsVoter(member);

    public bool Contains(EntryId id) => Find(id.Index) == id;

    /// <summary>Finds the last entry up to an index whose term is not above another one. All entries after it differ from a log
    /// that has this term at the index.</summary>
    public EntryId FindLastUpToTerm(long index, long term)
    {
        while (Find(index) is { } id)
        {
            if (id.Term <= term)
                return id;
            index--;
        }
        return new EntryId(index, 0, 0);
    }

    /// <inheritdoc cref="IEntryStore.Read"/>
    public IReadOnlyList<Entry> Read(long first, int maxBytes)
    {
        if (first > Last.Index)
            return [];
        if (first < _unflushed.First)
            return _store.Read(first, _unflushed.First - 1, maxBytes);
        var entries = new List<Entry>();
        long bytes = 0;
        for (long index = first; index <= Last.Index; index++)
        {
            var entry = _unflushed[index];
            bytes += entry.Size;
            if (bytes > maxBytes && entries.Count > 0)
                break;
            entries.Add(entry);
        }
        return entries;
    }

    /// <summary>Appends an entry of the leader itself.</summary>
    public void Append(Entry entry)
    {
        _unflushed.Add(entry);
        if (entry.Membership is not null)
            _membershipChanges.Add(entry);
        Last = entry.Id;
    }

    /// <summary>Appends the entries that the log does not contain yet. They replace entries that differ.</summary>
    /// <returns>False if the log does not contain <paramref name="previous"/>.</returns>
    public bool TryAppend(EntryId previous, IReadOnlyList<Entry> entries)
    {
        if (!Contains(previous))
            return false;
        foreach (var entry in entries)
        {
            if (Contains(entry.Id))
                continue;
            if (entry.Id.Index <= Last.Index)
                Truncate(entry.Id.Index);
            Append(entry);
        }
        return true;
    }

    public void CommitTo(long index)
    {
        if (index <= Commit)
            return;
        Committed = Find(index) ?? throw new InvariantViolationException(
            $"Entry {index} is committed, but the log has lost it and ends at {Last}");
        while (_membershipChanges.Count > 0 && _membershipChanges[0].Id.Index <= index)
        {
            CommittedMembership = _membershipChanges[0].Membership!;
            _membershipChanges.RemoveAt(0);
        }
    }

    /// <summary>Replaces the whole log by a checkpoint.</summary>
    public void Install(Checkpoint checkpoint)
    {
        _unflushed.Install(checkpoint);
        _membershipChanges.Clear();
        Last = checkpoint.Last;
        Committed = checkpoint.Last;
        CommittedMembership = checkpoint.Membership;
    }

    private void Truncate(long from)
    {
        if (from <= Commit)
            throw new InvariantViolationException($"The leader replaces entry {Find(from)}, which is committed");
        _unflushed.Truncate(from);
        _membershipChanges.RemoveAll(entry => entry.Id.Index >= from);
    }
}
