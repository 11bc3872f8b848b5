using System.Threading.Channels;
using Coordination.Grains.Messages;
using Coordination.Server.Background;
using Coordination.Storage;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Grains.Subscriptions;

/// <summary>Activates the grains that have stored subscribers, after the silos have changed or such a grain has left.</summary>
/// <remarks>Each silo reads the whole index, and calls the grains of its share of the parts. The call ends a subscription that does
/// not exist: that makes a grain read its record, also on a silo of 0.8.0, which has no method for this.</remarks>
internal sealed partial class SubscriptionKeeper(
    SubscribedPaths index, IClusterMembershipService membership, ILocalSiloDetails self, IGrainFactory grains, TimeProvider time,
    SiloChanges signal, AbandonedRecords abandoned, ILogger<SubscriptionKeeper> logger, BackgroundTasks tasks)
    : BackgroundService, IZnodeObserver
{
    private const int MaxCalls = 32;
    // The second, a period later, finds what a silo has stored after it was declared dead.
    private const int RoundsPerChange = 2;

    private static readonly TimeSpan s_period = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_firstRetry = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(5);

    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(1);
    private readonly BackgroundTask _task = tasks.Get("activation of grains with subscribers");

    public Task ZnodeChangedAsync(ZnodeEvent znodeEvent) => Task.CompletedTask;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var (unused, watching) = (grains.CreateObjectReference<IZnodeObserver>(this), WatchSilosAsync(stoppingToken));
        int rounds = 0;
        bool coversAll = false;
        for (var delay = s_period; !stoppingToken.IsCancellationRequested;)
        {
            _task.Idle();
            var change = WaitForChangeAsync(delay, stoppingToken);
            await change.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // The other silos do not know that a grain has left this one.
            coversAll |= abandoned.Take();
            if (change.IsCompletedSuccessfully)
                rounds = RoundsPerChange;
            if (rounds == 0 && !coversAll)
                continue;
            try
            {
                await ActivateAsync(unused, coversAll, stoppingToken).WaitAsync(stoppingToken);
                rounds = Math.Max(0, rounds - 1);
                coversAll = false;
                delay = s_period;
                _task.Succeeded();
            }
            catch (Exception failure)
            {
                // Calls fail while a silo dies, and storage providers throw exceptions of any type.
                // So only a failure that has outlasted the retries of half a minute is reported.
                bool isLasting = delay == s_period / 2;
                LogFailed(isLasting ? LogLevel.Warning : LogLevel.Debug, failure.Message);
                // The message can contain a client's path, and every client can read the findings.
                if (isLasting)
                    _task.Failed(failure.GetType().Name);
                delay = delay >= s_period ? s_firstRetry : TimeSpan.FromTicks(Math.Min(2 * delay.Ticks, s_period.Ticks / 2));
            }
        }
        // The silo continues without Orleans, whose next run begins with a complete round.
        _task.Idle();
        _task.Succeeded();
        await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task WaitForChangeAsync(TimeSpan delay, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(delay, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        await _changes.Reader.ReadAsync(either.Token);
    }

    private async Task WatchSilosAsync(CancellationToken cancellationToken)
    {
        MembershipVersion? known = null;
        await foreach (var snapshot in membership.MembershipUpdates.WithCancellation(cancellationToken))
        {
            // Orleans also publishes the same version again, when a silo has reported that it is alive.
            if (snapshot.Version != known)
                _changes.Writer.TryWrite(true);
            known = snapshot.Version;
            signal.Signal();
        }
    }

    private async Task ActivateAsync(IZnodeObserver unused, bool coversAll, CancellationToken cancellationToken)
    {
        var silos = membership.CurrentSnapshot.Members.Values.Where(static member => member.Status == SiloStatus.Active)
            .Select(static member => member.SiloAddress).Order().ToList();
        int rank = silos.IndexOf(self.SiloAddress);
        var own = new List<string>();
        for (int part = 0; part < SubscribedPaths.PartCount && rank >= 0; part++)
        {
            _task.Progressed();
            var paths = await index.ReadAsync(part).WaitAsync(cancellationToken);
            own.AddRange(coversAll || part % silos.Count == rank ? paths : []);
        }
        Exception? failure = null;
        await Parallel.ForEachAsync(
            own, new ParallelOptions { MaxDegreeOfParallelism = MaxCalls, CancellationToken = cancellationToken },
            async (path, token) =>
            {
                // After a change of the silos, the next round begins at once. It does not wait for a frozen silo again.
                if (failure is not null && _changes.Reader.Count > 0)
                    return;
                _task.Progressed();
                try
                {
                    await grains.GetGrain<IZnodeGrain>(path).UnsubscribeAsync(unused).WaitAsync(s_callTimeout, time, token);
                }
                catch (Exception thrown)
                {
                    failure = thrown;
                }
            });
        if (failure is not null)
            throw failure;
    }

    [LoggerMessage(Message = "Cannot activate all grains with subscribers; retrying: {Reason}")]
    private partial void LogFailed(LogLevel level, string reason);
}
