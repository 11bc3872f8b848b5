using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Logging;
using Quartz;
using static System.FormattableString;

namespace Coordination.Client;

/// <summary>Runs the firings of triggers as ticks of <see cref="DistributedJob"/> objects.</summary>
internal sealed class TriggerJobs(ICoordinationClient client, string root, QuartzRecovery recovery, DistributedJobOptions options)
{
    private const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";
    private const int HashLength = 8;

    // Applications create triggers that fire once without limit, so their znodes cannot stay.
    private static readonly TimeSpan _onceLifetime = TimeSpan.FromDays(1);
    private static readonly TimeSpan _sweepInterval = TimeSpan.FromHours(1);

    private readonly TwinTriggers _twins = new(options.TimeProvider ?? client.TimeProvider);
    private readonly RepeatedTicks _repeats = new(options.TimeProvider ?? client.TimeProvider);
    private readonly ExclusiveFirings _exclusive = new(options.TimeProvider ?? client.TimeProvider, options.MissedAfter);
    private long _nextSweep;

    private string OncePath => $"{root}/once";

    internal ILogger Logger => options.Logger ?? RecipeLog.Of(client).Logger;

    internal StartupFirings Startup { get; } = new(client, root);

    /// <summary>Runs the work, unless another instance runs this firing.</summary>
    /// <param name="context">The firing.</param>
    /// <param name="work">The work.</param>
    /// <param name="waiting">Called before each wait for another instance.</param>
    /// <param name="stopping">Cancels the waits, and passes a claimed tick on.</param>
    internal async Task RunAsync(IJobExecutionContext context, Func<JobTick, Task> work, Action waiting, CancellationToken stopping)
    {
        var fired = TriggerSchedules.Truncate(context.ScheduledFireTimeUtc ?? context.FireTimeUtc)!.Value;
        if (QuartzVersion.RetryAttemptOf(context) == 0 && Startup.TryAdd(context.Trigger))
        {
            string name = Uri.EscapeDataString(context.Trigger.Key.ToString());
            var first = await Startup.JoinAsync(name, fired, stopping).ConfigureAwait(false);
            // The znodes of such an old firing may be deleted, so that it would run again.
            if (fired - first > _onceLifetime - _sweepInterval)
                return;
            fired = first;
        }
        var (path, schedule, request) = Identify(context, fired);
        request = request with
        {
            HasOtherZone = stored => TriggerSchedules.HasOtherZone(schedule, stored, fired),
            MayTakeOver = recovery == QuartzRecovery.Always || context.JobDetail.RequestsRecovery,
            Waiting = waiting,
        };
        await (context.JobDetail.ConcurrentExecutionDisallowed
            ? _exclusive.RunAsync(path, QuartzVersion.IgnoresMisfires(context.Trigger), waiting, CompeteAsync)
            : CompeteAsync()).ConfigureAwait(false);
        if (request.FillsGapsSince is null)
            await SweepAsync(stopping).ConfigureAwait(false);

        Task CompeteAsync() => RunTickAsync(context.JobDetail, path, schedule, request, work, stopping);
    }

    /// <summary>Reads the firings of a repeating trigger that have started, and have no result.</summary>
    internal async Task<IReadOnlyList<RunningTick>> ReadRunningAsync(IJobDetail job, ITrigger trigger, CancellationToken stopping)
    {
        string path = PathOf(job, trigger);
        var znode = await Attempts.PersistAsync(client, () => OptionalRead.DataAsync(client, path, stopping).AsTask(), stopping)
            .ConfigureAwait(false);
        return znode is { } found && JobState.TryParse(found.Data.Span) is { } state ? state.Running : [];
    }

    /// <summary>Runs the work if the owner of such a firing is lost. It does not wait behind this scheduler's later firings, which
    /// would abandon it.</summary>
    internal Task RecoverAsync(OriginalFiring original, Func<JobTick, Task> work, CancellationToken stopping) => RunTickAsync(
        original.JobDetail, PathOf(original.JobDetail, original.Trigger), TriggerSchedules.Of(original.Trigger, original.Scheduled),
        new TickRequest(original.Scheduled), work, stopping);

    internal void ReportFailure(TriggerKey trigger, Exception exception) =>
        Logger.LogError(exception, "This instance cannot run or take over a firing of the trigger {Trigger}", trigger);

    internal void ReportUnknownScheduler() =>
        Logger.LogWarning("The scheduler is not in Quartz.NET's repository, so it recovers no firing from before its start");

    private Task<bool> RunTickAsync(
        IJobDetail detail, string path, JobSchedule schedule, TickRequest request, Func<JobTick, Task> work,
        CancellationToken stopping)
    {
        bool isExclusive = detail.ConcurrentExecutionDisallowed;
        var job = new DistributedJob(
            client, path, schedule,
            options with { Overlap = isExclusive ? Recipes.OverlapPolicy.Wait : Recipes.OverlapPolicy.Allow })
        {
            // Applications name triggers without limit, and a metric must not.
            TriggerName = $"{root}/{NameOf(detail)}",
        };
        return job.RunRequestAsync(request, isExclusive ? LockAsync : (tick, _) => work(tick), stopping);

        // Another instance can own a tick of another trigger of the job.
        async Task LockAsync(JobTick tick, CancellationToken cancellationToken)
        {
            var mutex = new DistributedLock(client, $"{root}/locks/{NameOf(detail)}", options.InstanceName);
            LockHandle? held = null;
            try
            {
                held = await mutex.TryAcquireAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
            }
            catch (ConnectionLossException)
            {
                // The firing waits for a server, as it does for another holder.
            }
            if (held is null)
                request.Waiting?.Invoke();
            await using ((held ?? await mutex.AcquireAsync(cancellationToken).ConfigureAwait(false)).ConfigureAwait(false))
                await work(tick).ConfigureAwait(false);
        }
    }

    private string PathOf(IJobDetail job, ITrigger trigger)
    {
        var merged = new JobDataMap();
        foreach (var (name, value) in job.JobDataMap.Concat(trigger.JobDataMap))
            merged[name] = value;
        return $"{root}/triggers/{NameOf(job, trigger, merged, TriggerSchedules.Of(trigger, trigger.StartTimeUtc))}";
    }

    private (string Path, JobSchedule Schedule, TickRequest Request) Identify(IJobExecutionContext context, DateTimeOffset fired)
    {
        var trigger = context.Trigger;
        var schedule = TriggerSchedules.Of(trigger, fired);
        bool firesOnce = TriggerSchedules.FiresOnce(trigger);
        string name = NameOf(context.JobDetail, trigger, context.MergedJobDataMap, schedule);
        // Only the instance in which a job has failed has its retry.
        if (QuartzVersion.RetryAttemptOf(context) > 0)
            return Once(fired, $"{name}-retry-{Guid.NewGuid():n}");
        string path = firesOnce ? $"{OncePath}/{Format(fired)}-{name}" : $"{root}/triggers/{name}";
        var nextTick = schedule.GetNextTick(fired);
        string own = IsGenerated(trigger.Key) ? _twins.Distinguish(path, nextTick, trigger.Key) : path;
        var (request, identity) = trigger is IRecurrenceTrigger rule
            ? (RecurrenceTicks.Of(rule, fired), Invariant($"{rule.RecurrenceRule} {rule.StartTimeUtc:O}"))
            : (new TickRequest(schedule.Latest(fired) ?? fired), schedule.ToString());
        if (_repeats.Count(own, identity, request, nextTick) is > 1 and var number)
            return Once(request.Since, Invariant($"{name}{own[path.Length..]}-{(firesOnce ? "again" : "tick")}-{number}"));
        return (own, schedule, firesOnce ? request : request with
        {
            FillsGapsSince = trigger is ISimpleTrigger or ICalendarIntervalTrigger
                ? DateTimeOffset.UnixEpoch : trigger.StartTimeUtc,
            NextFiring = TriggerSchedules.Truncate(context.NextFireTimeUtc),
        });

        (string, JobSchedule, TickRequest) Once(DateTimeOffset tick, string unique) =>
            ($"{OncePath}/{Format(tick)}-{unique}", TriggerSchedules.Once(tick), new TickRequest(tick));
    }

    // Without an identity, Quartz.NET names a trigger or a job with a GUID, which differs in each instance. In another
    // group than the default one, the application has chosen the GUID.
    internal static bool IsGenerated<T>(Key<T> key) => key.Group == Key<T>.DefaultGroup && Guid.TryParseExact(key.Name, "D", out _);

    private static string NameOf(IJobDetail job, ITrigger trigger, JobDataMap merged, JobSchedule schedule)
    {
        if (!IsGenerated(trigger.Key))
            return Uri.EscapeDataString(trigger.Key.ToString());
        // A job with a generated name differs from others of its type only by its data.
        var data = IsGenerated(job.Key) && !job.PersistJobDataAfterExecution ? merged : trigger.JobDataMap;
        var entries = data.Select(static entry => Invariant($"{entry.Key}={entry.Value}"));
        byte[] hash = SHA256.HashData(
            Encoding.UTF8.GetBytes($"{schedule}\n{string.Join('\n', entries.Order(StringComparer.Ordinal))}"));
        return $"{NameOf(job)}-{Convert.ToHexStringLower(hash, 0, HashLength)}";
    }

    private static string NameOf(IJobDetail job) =>
        Uri.EscapeDataString(IsGenerated(job.Key) ? QuartzVersion.TypeOf(job).ToString() : job.Key.ToString());

    private static string Format(DateTimeOffset time) => time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);

    private async Task SweepAsync(CancellationToken cancellationToken)
    {
        var now = (options.TimeProvider ?? client.TimeProvider).GetUtcNow();
        long due = Volatile.Read(ref _nextSweep);
        if (now.UtcTicks < due || Interlocked.CompareExchange(ref _nextSweep, (now + _sweepInterval).UtcTicks, due) != due)
            return;
        try
        {
            string oldest = Format(now - _onceLifetime);
            var names = (await client.GetChildrenAsync(OncePath, cancellationToken).ConfigureAwait(false)).Names;
            foreach (string name in names.Where(name => string.CompareOrdinal(name, oldest) < 0))
            {
                string path = $"{OncePath}/{name}";
                var children = await client.GetChildrenAsync(path, cancellationToken).ConfigureAwait(false);
                // A job that has run for a long time keeps its result for the instances that have waited for it.
                if (children.Stat.Mtime < (now - _sweepInterval).ToUnixTimeMilliseconds()
                    && !children.Names.Any(static child => child.StartsWith("claim-", StringComparison.Ordinal)))
                {
                    await client.DeleteTreeAsync(path, cancellationToken).ConfigureAwait(false);
                }
            }
        }
        catch (CoordinationException exception) when (exception is NoNodeException or NotEmptyException)
        {
            // Another instance sweeps, or uses the znode.
        }
        catch (CoordinationException exception)
        {
            Logger.LogWarning(
                "Cannot delete the old znodes in {Path}; retrying in an hour. {Reason}", OncePath, exception.Message);
        }
    }
}
