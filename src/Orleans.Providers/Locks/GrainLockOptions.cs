namespace Coordination.Client.Recipes;

/// <summary>Configures a lock or an election of a grain.</summary>
public sealed record GrainLockOptions
{
    /// <summary>Called at most once for each acquisition, when it is lost while the grain is active. It runs in the grain's turn:
    /// like a call, after the current one. Null for no callback.</summary>
    /// <remarks>It is not called after the grain has released the lock. Exceptions are logged.</remarks>
    public Func<GrainLock, Task>? OnLost { get; init; }

    /// <summary>How long the lock stays blocked if the holder's session ends; see
    /// <see cref="DistributedLock.LockDelay"/>.</summary>
    public TimeSpan LockDelay { get; init; }

    /// <summary>The key with which the application has registered the <see cref="ICoordinationClient"/>; null for the client
    /// without a key.</summary>
    public object? ServiceKey { get; init; }
}
