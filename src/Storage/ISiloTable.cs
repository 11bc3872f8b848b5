using System.Text.Json.Serialization;

namespace Coordination.Storage;

/// <summary>The silos of a cluster, with their heartbeats.</summary>
/// <remarks>Each method throws <see cref="LogUnavailableException"/> if the database or the quorum cannot be reached.</remarks>
internal interface ISiloTable
{
    /// <summary>Adds a silo.</summary>
    /// <returns>A number from 1 to 4,000 that no other silo in the table has; in an ensemble, the server id.</returns>
    Task<int> RegisterAsync(SiloEntry entry, CancellationToken cancellationToken);

    /// <summary>Records a heartbeat.</summary>
    /// <returns>False if the silo is not in the table, because another silo has declared it dead.</returns>
    Task<bool> SendHeartbeatAsync(Guid identity, CancellationToken cancellationToken);

    /// <summary>Reads all silos, ordered by number.</summary>
    Task<IReadOnlyList<SiloRecord>> ReadAsync(CancellationToken cancellationToken);

    /// <summary>Removes the calling silo, which serves no clients any more.</summary>
    Task LeaveAsync(Guid identity, CancellationToken cancellationToken);

    /// <summary>Removes another silo, unless it has sent a heartbeat since it was read.</summary>
    /// <returns>False if it has sent one, or is not in the table.</returns>
    Task<bool> RemoveAsync(SiloRecord silo, CancellationToken cancellationToken);
}

/// <summary>The data that a silo adds to the table.</summary>
/// <param name="Identity">Identifies the silo incarnation.</param>
/// <param name="ClientAddress">The address at which clients reach the silo.</param>
/// <param name="Role">The role in the cluster.</param>
/// <param name="FormatLevel">The highest format level of the log that the silo supports.</param>
internal sealed record SiloEntry(Guid Identity, string ClientAddress, SiloRole Role, int FormatLevel)
{
    /// <summary>Whether <see cref="ClientAddress"/> must stay out of <c>/zookeeper/config</c>.</summary>
    public bool IsUnpublished { get; init; }

    /// <summary><c>HOST:PORT</c> of the secure client port, followed by <c>/NAME</c> if its certificate is valid for that name but
    /// not for the host. Null if there is no such port.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SecureAddress { get; init; }

    /// <summary>Can be null in a stored entry that an unsupported silo has left when it was killed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SiloTimes? Times { get; init; }

    /// <summary>The options that should be equal on all silos, as <c>NAME=VALUE</c> with spaces between them. Null like
    /// <see cref="Times"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Options { get; init; }
}

/// <summary>The times by which a silo serves clients, in milliseconds. Options are changed one silo at a time, so the other silos
/// must wait for these times, and not only for their own.</summary>
/// <param name="Lease">The length of its lease.</param>
/// <param name="SyncLimit">The maximum age of the data that it serves.</param>
/// <param name="MaxLogSilence">How long it takes to notice that the log is unavailable.</param>
internal sealed record SiloTimes(int Lease, int SyncLimit, int MaxLogSilence);

/// <summary>A silo in the table.</summary>
/// <param name="Entry">The data that the silo has added.</param>
/// <param name="Number">The number from <see cref="ISiloTable.RegisterAsync"/>.</param>
/// <param name="Order">Higher for silos that were added later.</param>
/// <param name="Heartbeat">The number of heartbeats. In an ensemble, they are counted per term, which is its upper half.</param>
internal sealed record SiloRecord(SiloEntry Entry, int Number, long Order, long Heartbeat)
{
    public Guid Identity => Entry.Identity;

    public long Term => Heartbeat >> 32;

    public long HeartbeatsInTerm => (uint)Heartbeat;

    /// <summary>Whether the silo has sent a heartbeat since it had a value. A new term alone changes the value, too.</summary>
    public bool HasHeartbeatAfter(long earlier) => Heartbeat != earlier && HeartbeatsInTerm > 0;
}

internal enum SiloRole
{
    /// <summary>Can become the leader, which does the tasks that one silo does for all.</summary>
    Participant,

    /// <summary>Serves clients but never becomes the leader, as with ZooKeeper's <c>peerType=observer</c>.</summary>
    Observer,
}
