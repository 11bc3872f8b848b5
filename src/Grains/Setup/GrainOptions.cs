namespace Coordination.Grains.Setup;

/// <summary>What Orleans clients may do: the client port enforces the same on ZooKeeper clients.</summary>
internal sealed record GrainOptions
{
    /// <summary>The authentication schemes of which a client must have an identity; empty if none is required.</summary>
    public IReadOnlySet<string> EnforcedSchemes { get; init; } = new HashSet<string>();

    /// <summary>The maximum length that a request would have in ZooKeeper's protocol.</summary>
    public int MaxRequestLength { get; init; } = int.MaxValue;

    /// <summary>How long a subscription lasts unless it is renewed.</summary>
    public TimeSpan SubscriptionDuration { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Whether <see cref="ILogGrain"/> is enabled.</summary>
    public bool IsLogGrainEnabled { get; init; }

    /// <summary>How often the reminder of a session checks whether a silo owns the session. Orleans requires at least a
    /// minute.</summary>
    public TimeSpan SessionReminderPeriod { get; init; } = TimeSpan.FromMinutes(1);
}
