using System.Collections.Immutable;

namespace Coordination.Client.Recipes;

/// <summary>All that an instance knows beyond the znodes of its job. It is an input of <see cref="JobEvaluator"/>.</summary>
/// <param name="Job">The schedule and the options.</param>
/// <param name="Request">The only tick that the instance can run; null if it follows the schedule.</param>
internal sealed record JobInstance(DistributedJob Job, TickRequest? Request = null)
{
    /// <summary>The time of the last observation on a monotonic clock. A change of the date must not shorten a delay.</summary>
    internal TimeSpan Uptime { get; init; }

    /// <summary>An unused name for a claim.</summary>
    internal string NextClaim { get; private init; } = "";

    /// <summary>Whether the job has had the schedule and the policy of this instance. Only a starting instance changes the
    /// schedule between ticks. During an upgrade, old and new ones would otherwise take turns forever.</summary>
    internal bool HasStarted { get; private init; }

    /// <summary>Whether the instance has claimed the requested tick, so that only its retries remain.</summary>
    internal bool HasClaimed { get; init; }

    /// <summary>Whether the requested tick has ended, so that only the earlier ones that were lost remain.</summary>
    internal bool HasRun { get; init; }

    /// <summary>Whether the instance has a current <see cref="WaiterNode"/>, so that it knows that the stored waits have
    /// continued.</summary>
    internal bool IsWaiter { get; init; }

    /// <summary>An attempt of this instance whose end is not recorded yet; null if there is none.</summary>
    internal AttemptEnd? Ended { get; init; }

    /// <summary>The <see cref="Uptime"/> at which each attempt was first seen without an owner. Servers do not report when a
    /// session has ended.</summary>
    internal IReadOnlyDictionary<RunningTick, TimeSpan> LostSince { get; private init; } =
        ImmutableDictionary<RunningTick, TimeSpan>.Empty;

    /// <summary>The <see cref="Uptime"/> at which the job's present control was first seen.</summary>
    internal TimeSpan ControlSeenAt { get; private init; }

    private long ControlTime { get; init; }

    /// <summary>What this instance has last found for each waiting tick. It records only a change of its own view: instances with
    /// different options would otherwise wake and correct each other forever.</summary>
    private IReadOnlyList<TickWait> Waits { get; init; } = [];

    /// <summary>Returns the instance after it has read its job.</summary>
    internal JobInstance Observing(JobSnapshot snapshot, DateTimeOffset now, TimeSpan uptime, Guid nextClaim)
    {
        var lostSince = new Dictionary<RunningTick, TimeSpan>();
        foreach (var entry in snapshot.State?.Running ?? [])
        {
            if (!snapshot.IsClaimed(entry) && !snapshot.AwaitsRetry(entry, now))
                lostSince[entry] = LostSince.GetValueOrDefault(entry, uptime);
        }
        return this with
        {
            Uptime = uptime,
            NextClaim = $"claim-{nextClaim:n}",
            LostSince = lostSince,
            ControlTime = snapshot.ControlTime,
            ControlSeenAt = snapshot.ControlTime == ControlTime ? ControlSeenAt : uptime,
        };
    }

    /// <summary>Returns the instance after a write is committed, or a wait has begun.</summary>
    internal JobInstance After(JobStep step) => this with { HasStarted = true, Waits = step.Waits };

    internal bool HasSeen(TickWait wait) => Waits.Any(seen => seen.Tick == wait.Tick && seen.Reason == wait.Reason);
}
