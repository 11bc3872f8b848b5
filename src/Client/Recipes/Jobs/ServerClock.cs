using System.Runtime.CompilerServices;

namespace Coordination.Client.Recipes;

/// <summary>The system's clock for the jobs of a client, or the server's if the system's is more than a minute ahead. An instance
/// with such a clock would use up the future ticks of all instances.</summary>
/// <remarks>The monotonic clock continues the time that the server has reported. So a jump of the date is noticed without a
/// request.</remarks>
internal sealed class ServerClock(ICoordinationClient client) : TimeProvider
{
    // The monotonic clock drifts, and the server's clock can be corrected.
    private static readonly TimeSpan _maxAge = TimeSpan.FromHours(1);
    private static readonly ConditionalWeakTable<ICoordinationClient, ServerClock> _byClient = [];

    private readonly SemaphoreSlim _comparing = new(1, 1);
    private volatile Comparison? _last;

    internal static TimeSpan MaxLead { get; } = TimeSpan.FromMinutes(1);

    /// <summary>The system's clock. Tests replace it, because they cannot set the date of the machine.</summary>
    internal TimeProvider Local { get; set; } = System;

    internal static ServerClock Of(ICoordinationClient client) => _byClient.GetValue(client, static client => new(client));

    /// <summary>Reads the server's time. Only a write shows it, so a transaction creates and deletes a child of a job.</summary>
    internal static async Task<DateTimeOffset> ReadAsync(
        ICoordinationClient client, string job, CancellationToken cancellationToken)
    {
        string probe = $"{job}/clock-{Guid.NewGuid():n}";
        var results = await client.BeginTransaction().Create(probe).SetData(probe, default).Delete(probe)
            .CommitAsync(cancellationToken).ConfigureAwait(false);
        return DateTimeOffset.FromUnixTimeMilliseconds(((SetDataResult)results[1]).Stat.Mtime);
    }

    public override DateTimeOffset GetUtcNow()
    {
        var local = Local.GetUtcNow();
        if (_last is not { } last || !IsAhead(last, local))
            return local;
        // The monotonic clock can stand still while the machine is suspended.
        var server = ServerTimeOf(last);
        return local - last.Lead > server ? local - last.Lead : server;
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        Local.CreateTimer(callback, state, dueTime, period);

    /// <summary>Compares the clocks, unless an earlier comparison still holds.</summary>
    /// <returns>Whether this clock shows the server's time.</returns>
    internal async Task<bool> IsAheadAsync(DistributedJob job, CancellationToken cancellationToken)
    {
        if (!IsCurrent(_last))
            await CompareAsync(job, cancellationToken).ConfigureAwait(false);
        return IsAhead(_last!, Local.GetUtcNow());
    }

    private async Task CompareAsync(DistributedJob job, CancellationToken cancellationToken)
    {
        await _comparing.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (IsCurrent(_last))
                return;
            // The local time is that before the request, so that a slow response cannot look like a fast clock.
            long timestamp = GetTimestamp();
            var local = Local.GetUtcNow();
            var server = await ReadAsync(client, job.Path, cancellationToken).ConfigureAwait(false);
            _last = new Comparison(server, timestamp, local - server);
            if (local - server > MaxLead)
                job.Log.ClockIsAhead(job.Path, local, server);
        }
        finally
        {
            _comparing.Release();
        }
    }

    private bool IsCurrent(Comparison? last) =>
        last is not null && GetElapsedTime(last.Timestamp) < _maxAge && GetUtcNow() - ServerTimeOf(last) <= MaxLead;

    private bool IsAhead(Comparison last, DateTimeOffset local) => last.Lead > MaxLead && local - ServerTimeOf(last) > MaxLead;

    private DateTimeOffset ServerTimeOf(Comparison last) => last.ServerTime + GetElapsedTime(last.Timestamp);

    private sealed record Comparison(DateTimeOffset ServerTime, long Timestamp, TimeSpan Lead);
}
