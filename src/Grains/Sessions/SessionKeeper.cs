using Coordination.Grains.Setup;
using Coordination.Server.Background;
using Coordination.Server.Sessions;
using Coordination.Storage;
using Microsoft.Extensions.Hosting;
using Orleans;

namespace Coordination.Grains.Sessions;

/// <summary>Gives each session of this silo its grain after a few seconds, and its reminder after one period.</summary>
/// <remarks>The grain's own timer is not enough for the reminder: a crowd attaches without grains, and a timer is lost with its
/// silo. No client waits for these calls. They are paced, so that a crowd neither delays clients nor floods the table of reminders.
/// The sessions are searched instead of queued, so that a short session costs nothing here, also while Orleans is down.</remarks>
internal sealed class SessionKeeper(
    SessionTracker tracker, IGrainFactory grains, GrainOptions options, TimeProvider time, BackgroundTasks tasks)
    : BackgroundService
{
    /// <summary>The concurrent calls between two pauses. That makes at most 100 in a second, and fewer on a slow table.</summary>
    public const int MaxCalls = 10;

    public static readonly TimeSpan GrainAge = TimeSpan.FromSeconds(5);
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    // Calls fail while a silo dies, so only a failure that outlasts several rounds is reported.
    private const int MaxQuietFailures = 5;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_pauseAfterFailure = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(10);

    private readonly BackgroundTask _task = tasks.Get("activation of the grains of sessions");
    private int _failures;

    /// <summary>Calls the grain of each session that is due, once. The next round repeats a failed registration.</summary>
    public async Task RunRoundAsync(CancellationToken cancellationToken)
    {
        bool isIdle = true;
        foreach (var batch in tracker.Sessions.Where(IsDue).Chunk(MaxCalls))
        {
            isIdle = false;
            _task.Progressed(s_callTimeout);
            bool hasSucceeded = await TryCallAsync(batch, cancellationToken);
            await Task.Delay(hasSucceeded ? Pause : s_pauseAfterFailure, time, cancellationToken);
        }
        if (isIdle)
            NoteSuccess();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Orleans has started again, and a table in memory has lost its reminders.
        foreach (var session in tracker.Sessions)
            session.HasReminder = false;
        try
        {
            while (true)
            {
                _task.Progressed(s_interval);
                await Polling.PauseAsync(s_interval, time, stoppingToken);
                await RunRoundAsync(stoppingToken);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The silo continues without Orleans.
            _task.Idle();
            NoteSuccess();
        }
    }

    // All remaining silos own the sessions of a dead one, until their clients return or they expire.
    private bool IsDue(TrackedSession session) => !session.HasReminder && !session.IsAdopted
        && HasLasted(session, session.DirectOpenZxid == session.AttachZxid ? GrainAge : options.SessionReminderPeriod);

    private bool HasLasted(TrackedSession session, TimeSpan age) => tracker.Now - session.OwnedSince >= age.TotalMilliseconds;

    private async Task<bool> TryCallAsync(TrackedSession[] batch, CancellationToken cancellationToken)
    {
        var calls = Task.WhenAll(batch.Select(CallAsync));
        _ = calls.ContinueWith(static late => late.Exception, TaskContinuationOptions.ExecuteSynchronously);
        try
        {
            await calls.WaitAsync(s_callTimeout, time, cancellationToken);
            NoteSuccess();
            return true;
        }
        catch (Exception failure)
        {
            // Orleans and the tables of reminders throw exceptions of any type.
            cancellationToken.ThrowIfCancellationRequested();
            if (++_failures > MaxQuietFailures)
                _task.Failed(failure);
            return false;
        }
    }

    private async Task CallAsync(TrackedSession session)
    {
        bool needsReminder = HasLasted(session, options.SessionReminderPeriod);
        // Before the call, so that a close from now on goes through the grain.
        session.DirectOpenZxid = 0;
        var grain = grains.GetGrain<ISessionGrain>(session.Id).AsReference<IRemindable>();
        await grain.ReceiveReminder(needsReminder ? SessionGrain.RegisterRequest : SessionGrain.ActivateRequest, default);
        if (needsReminder)
            session.HasReminder = true;
    }

    private void NoteSuccess()
    {
        _failures = 0;
        _task.Succeeded();
    }
}
