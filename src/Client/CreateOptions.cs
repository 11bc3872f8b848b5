using Coordination.Protocol;

namespace Coordination.Client;

/// <summary>The mode and the ACL of a new znode.</summary>
public sealed record CreateOptions
{
    /// <summary>A znode that exists until it is deleted.</summary>
    public static CreateOptions Persistent { get; } = new();

    /// <summary>A znode that is deleted at the end of the session.</summary>
    public static CreateOptions Ephemeral { get; } = new() { Mode = CreateMode.Ephemeral };

    /// <summary>A persistent znode with a counter of ten digits appended to its name. The parent counts the creations below
    /// it.</summary>
    public static CreateOptions PersistentSequential { get; } = new() { Mode = CreateMode.PersistentSequential };

    /// <summary>An ephemeral znode with a counter of ten digits appended to its name. The parent counts the creations below
    /// it.</summary>
    public static CreateOptions EphemeralSequential { get; } = new() { Mode = CreateMode.EphemeralSequential };

    /// <summary>A persistent znode that the server deletes some time after its last child was deleted.</summary>
    public static CreateOptions Container { get; } = new() { Mode = CreateMode.Container };

    /// <summary>The mode.</summary>
    public CreateMode Mode { get; init; } = CreateMode.Persistent;

    /// <summary>The ACL. Unless you set it, the znode gets the client's <see cref="CoordinationClientOptions.DefaultAcl"/>, or else
    /// everyone has all permissions.</summary>
    public IReadOnlyList<Acl> Acl { get; init; } = AclDefaults.Unset;

    /// <summary>The time to live, from 1 millisecond to 34 years, for the modes that have one; otherwise null. The server deletes
    /// the znode when it has not been modified for that long and has no children.</summary>
    public TimeSpan? TimeToLive { get; init; }

    /// <summary>A znode that the server deletes when it has not been modified for that long and has no children.</summary>
    public static CreateOptions WithTimeToLive(TimeSpan timeToLive) =>
        new() { Mode = CreateMode.PersistentWithTimeToLive, TimeToLive = timeToLive };

    /// <summary>Whether the create asks for its Stat also in a transaction.</summary>
    internal bool NeedsStat { get; init; }

    internal bool HasTimeToLive =>
        Mode is CreateMode.PersistentWithTimeToLive or CreateMode.PersistentSequentialWithTimeToLive;

    internal void Validate()
    {
        if (HasTimeToLive != TimeToLive is not null)
            throw new ArgumentException($"the mode {Mode} does not support a time to live");
        if (TimeToLive is { TotalMilliseconds: < 1 })
            throw new ArgumentException("a time to live must be at least a millisecond");
    }
}
