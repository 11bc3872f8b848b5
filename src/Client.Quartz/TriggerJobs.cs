using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Logging;
using Quartz;
using Quartz.Util;

namespace Coordination.Client;

/// <summary>Runs the firings of triggers as ticks of <see cref="DistributedJob"/> objects.</summary>
internal sealed class TriggerJobs(ICoordinationClient client, string root, DistributedJobOptions options)
{
    private const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";
    private const int HashLength = 8;

    // Applications create triggers that fire once without limit, so their znodes cannot stay.
    private static readonly TimeSpan _onceLifetime = TimeSpan.FromDays(1);
    private static readonly TimeSpan _sweepInterval = TimeSpan.FromHours(1);

    private readonly TwinTriggers _twins = new(client.TimeProvider);
    private long _nextSweep;

    private string OncePath => $"{root}/once";

    /// <summary>Runs the work, unless another instance runs this firing.</summary>
    internal async Task RunAsync(IJobExecutionContext context, Func<JobTick, Task> work, CancellationToken shutdown)
    {
        var fired = TriggerSchedules.Truncate(context.ScheduledFireTimeUtc ?? context.FireTimeUtc)!.Value;
        var schedule = TriggerSchedules.Of(context.Trigger, fired);
        bool firesOnce = TriggerSchedules.FiresOnce(context.Trigger);
        string name = NameOf(context, schedule);
        string path = firesOnce ? $"{OncePath}/{Format(fired)}-{name}" : $"{root}/triggers/{name}";
        if (IsGenerated(context.Trigger.Key))
            path = _twins.Distinguish(path, schedule.GetNextTick(fired), context.Trigger.Key);
        bool isExclusive = context.JobDetail.ConcurrentExecutionDisallowed;
        var job = new DistributedJob(
            client, path, schedule, options with { Overlap = isExclusive ? OverlapPolicy.Wait : OverlapPolicy.Allow });
        await job.RunTickAsync(fired, RunClaimedAsync, shutdown).ConfigureAwait(false);
        if (firesOnce)
            await SweepAsync(shutdown).ConfigureAwait(false);

        async Task RunClaimedAsync(JobTick tick, CancellationToken cancellationToken)
        {
            if (!isExclusive)
            {
                await work(tick).ConfigureAwait(false);
                return;
            }
            // Another instance can own a tick of another trigger of the job.
            var mutex = new DistributedLock(client, $"{root}/locks/{NameOf(context.JobDetail)}", options.InstanceName);
            await using ((await mutex.AcquireAsync(cancellationToken).ConfigureAwait(false)).ConfigureAwait(false))
                await work(tick).ConfigureAwait(false);
        }
    }

    // Without an identity, Quartz.NET names a trigger or a job with a GUID, which differs in each instance. In another
    // group than the default one, the application has chosen the GUID.
    private static bool IsGenerated<T>(Key<T> key) => key.Group == Key<T>.DefaultGroup && Guid.TryParseExact(key.Name, "D", out _);

    private static string NameOf(IJobExecutionContext context, JobSchedule schedule)
    {
        var trigger = context.Trigger;
        if (!IsGenerated(trigger.Key))
            return Uri.EscapeDataString(trigger.Key.ToString());
        // A job with a generated name differs from others of its type only by its data.
        var data = IsGenerated(context.JobDetail.Key) && !context.JobDetail.PersistJobDataAfterExecution
            ? context.MergedJobDataMap : trigger.JobDataMap;
        var entries = data.Select(static entry => FormattableString.Invariant($"{entry.Key}={entry.Value}"));
        byte[] hash = SHA256.HashData(
            Encoding.UTF8.GetBytes($"{schedule}\n{string.Join('\n', entries.Order(StringComparer.Ordinal))}"));
        return $"{NameOf(context.JobDetail)}-{Convert.ToHexStringLower(hash, 0, HashLength)}";
    }

    private static string NameOf(IJobDetail job) =>
        Uri.EscapeDataString(IsGenerated(job.Key) ? job.JobType.ToString() : job.Key.ToString());

    private static string Format(DateTimeOffset time) => time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);

    private async Task SweepAsync(CancellationToken cancellationToken)
    {
        var now = client.TimeProvider.GetUtcNow();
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
            options.Logger?.LogWarning(
                "Cannot delete the old znodes in {Path}; retrying in an hour. {Reason}", OncePath, exception.Message);
        }
    }
}
