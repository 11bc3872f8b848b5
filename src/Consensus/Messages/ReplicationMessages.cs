namespace Coordination.Consensus.Messages;

/// <summary>Sends entries to a member.</summary>
/// <param name="Previous">The entry before the first one in the message.</param>
/// <param name="Entries">The entries. Without any, the message probes the log of the member or sends the commit index.</param>
internal sealed record AppendRequest(Header Header, EntryId Previous, IReadOnlyList<Entry> Entries, long Commit) : Message(Header);

/// <summary>Confirms the log up to an index.</summary>
/// <param name="Index">The last confirmed index. If the request was rejected, the index of its previous entry.</param>
/// <param name="Conflict">If the request was rejected: an entry of the member up to which the logs may be equal.</param>
internal sealed record AppendResponse(Header Header, long Index, EntryId? Conflict = null) : Message(Header);

/// <summary>Reports the last entry on the leader's disk, so that a follower can commit without another round trip.</summary>
internal sealed record FlushReport(Header Header, EntryId Flushed) : Message(Header);

/// <summary>Keeps the followers from starting an election.</summary>
/// <param name="Commit">The commit index, or the last confirmed index of the recipient if that is lower.</param>
/// <param name="Read">The number of the last read-index request that the response confirms; 0 if none waits.</param>
internal sealed record HeartbeatRequest(Header Header, long Commit, long Read) : Message(Header);

internal sealed record HeartbeatResponse(Header Header, long Read) : Message(Header);

/// <summary>Replaces the log of a member. The store delivers this message when it has transferred the content of the
/// checkpoint.</summary>
internal sealed record CheckpointRequest(Header Header, Checkpoint Checkpoint) : Message(Header);
