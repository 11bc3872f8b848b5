using Microsoft.Extensions.Logging;

namespace Coordination.Client.Recipes;

/// <summary>Configures a <see cref="DistributedQueue"/>. All consumers of a queue should use the same values. A value outside its
/// range causes an <see cref="ArgumentException"/>.</summary>
/// <remarks>A crash costs an attempt of every element that the process has claimed. If one element can kill its process, use a
/// concurrency of 1. Retries that are due alternate with the other elements, whatever their priority.</remarks>
public sealed record DistributedQueueOptions
{
    // With the default delays, the last attempt is three hours after the first.
    internal const int DefaultAttempts = 15;

    /// <summary>How often an element is taken before it becomes a dead letter, at least 1; 15 by default. Each take counts, even if
    /// its consumer dies. With null, an element that is not completed returns to its place at once, without a limit.</summary>
    public int? MaxAttempts { get; init => field = CheckPositive(value, nameof(MaxAttempts)); } = DefaultAttempts;

    /// <summary>With <see cref="MaxAttempts"/>, how long an element waits after its first failure. The time doubles with each
    /// attempt. Up to 30 days; a second by default.</summary>
    public TimeSpan RetryDelay
    {
        get;
        init => field = DistributedJobOptions.CheckDelay(value, nameof(RetryDelay));
    } = TimeSpan.FromSeconds(1);

    /// <summary>The time at which the delay of retries stops growing. Up to 30 days; an hour by default.</summary>
    public TimeSpan MaxRetryDelay
    {
        get;
        init => field = DistributedJobOptions.CheckDelay(value, nameof(MaxRetryDelay));
    } = TimeSpan.FromHours(1);

    /// <summary>The number of elements, including the claimed ones, beyond which a put fails with a
    /// <see cref="QueueFullException"/>; null for no limit. Puts of other processes at the same time can exceed it.</summary>
    public int? MaxBacklog { get; init => field = CheckPositive(value, nameof(MaxBacklog)); }

    /// <summary>How long a worker may process one element, from a millisecond to 30 days; null for no limit. Its token is then
    /// cancelled, and the attempt has failed, unless it calls <see cref="QueueItem.MarkComplete"/>. The element stays claimed until
    /// the worker returns.</summary>
    public TimeSpan? TimeLimit
    {
        get;
        init => field = value is { } limit
            ? SchedulingRules.CheckRange(limit, TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(30), nameof(TimeLimit))
            : null;
    }

    /// <summary>The znode whose data is the number of elements that all consumers together may process at a time, as decimal text;
    /// null for no limit. Each claim then needs a lease of a <see cref="DistributedSemaphore"/> with that count, which several
    /// queues can share. While the count is 0, missing or invalid, no element is taken.</summary>
    public string? LimitPath { get; init => field = value is null ? null : SchedulingRules.CheckPath(value); }

    /// <summary>The znode of the semaphore for <see cref="LimitPath"/>; null for that znode itself. Set it if the consumers must
    /// not create children there.</summary>
    public string? SemaphorePath { get; init => field = value is null ? null : SchedulingRules.CheckPath(value); }

    /// <summary>The clock of delays, retries and the time limit; null for that of the client, or of the host.</summary>
    public TimeProvider? TimeProvider { get; init; }

    /// <summary>Receives failed and dead elements; null for the log of the client.</summary>
    public ILogger? Logger { get; init; }

    private static int? CheckPositive(int? value, string name) =>
        value is { } number ? SchedulingRules.CheckRange(number, 1, int.MaxValue, name) : null;
}

/// <summary>A put would exceed <see cref="DistributedQueueOptions.MaxBacklog"/>. Nothing was added.</summary>
/// <param name="message">The message.</param>
public sealed class QueueFullException(string message) : InvalidOperationException(message);
