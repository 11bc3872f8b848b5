using Coordination.Engine.Checkpoint;
using Coordination.Engine.Tree;
using Coordination.Engine.Validation;

namespace Coordination.Engine.Sessions;

/// <summary>An open session. The log does not record whether its client is alive.</summary>
internal sealed class Session
{
    // The session, its password, and its places in the tables of the state and of the silo that owns it.
    private const int Overhead = 448;

    internal Session(SessionRecord record)
    {
        Id = record.Id;
        Password = record.Password.ToArray();
        TimeoutMilliseconds = record.TimeoutMilliseconds;
        AttachZxid = record.AttachZxid;
        if (!record.Answers.IsEmpty)
            Responses = new StoredResponses(record.Answers.Span);
    }

    public long Id { get; }

    public ReadOnlyMemory<byte> Password { get; }

    public int TimeoutMilliseconds { get; internal set; }

    /// <summary>The zxid that last attached the session. It identifies the only connection that may write for the
    /// session.</summary>
    public long AttachZxid { get; internal set; }

    /// <summary>The incarnation of the silo that owns the session.</summary>
    public Guid Silo => Attached?.Silo ?? default;

    public OwnedZnodes Ephemerals => OwnedEphemerals ?? OwnedZnodes.None;

    /// <summary>The length that the deletions of all <see cref="Ephemerals"/> have in an entry.</summary>
    internal long EphemeralBytes { get; private set; }

    /// <summary>The sessions of the same silo, which contain this one at <see cref="Index"/>; null before the first
    /// attachment.</summary>
    internal AttachedSessions? Attached { get; set; }

    internal long MemoryBytes => Overhead + (Responses?.MemoryBytes ?? 0);

    internal int Index { get; set; }

    /// <summary>Null until the session executes a numbered write.</summary>
    internal StoredResponses? Responses { get; set; }

    /// <summary>Null until the session creates an ephemeral, which most sessions never do.</summary>
    internal OwnedZnodes? OwnedEphemerals { get; set; }

    internal void AddEphemeral(Znode node, int pathLength)
    {
        (OwnedEphemerals ??= new OwnedZnodes()).Add(node);
        EphemeralBytes += WriteLimits.BytesOfDeletion(pathLength);
    }

    internal void RemoveEphemeral(Znode node, int pathLength)
    {
        OwnedEphemerals?.Remove(node);
        EphemeralBytes -= WriteLimits.BytesOfDeletion(pathLength);
    }
}
