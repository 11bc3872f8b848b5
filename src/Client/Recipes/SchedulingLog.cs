using Coordination.Protocol;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Client.Recipes;

internal sealed partial class SchedulingLog(ILogger? logger)
{
    private readonly ILogger _logger = logger ?? NullLogger.Instance;

    /// <summary>Reports an error that is retried. The client logs lost connections and sessions itself, and a wrong version only
    /// means that another instance was faster.</summary>
    internal void Retrying(string path, CoordinationException exception)
    {
        if (Retry.IsRejection(exception) || (Retry.IsConflict(exception) && exception.Code != ErrorCode.BadVersion))
            Retrying(path, exception.Message);
    }

    /// <summary>Reports an exception that is no result, unless it is the expected response to a cancellation.</summary>
    internal void WorkInterrupted(string path, Exception exception)
    {
        if (exception is not OperationCanceledException)
            InterruptedWorkFailed(path, exception);
    }

    internal void TickWaits(bool isStuck, string path, DateTimeOffset tick, string reason) =>
        TickWaits(isStuck ? LogLevel.Warning : LogLevel.Debug, path, tick, reason);

    [LoggerMessage(1, LogLevel.Debug, "Job {Path}: running tick {Tick:u}, attempt {Attempt}")]
    internal partial void TickStarted(string path, DateTimeOffset tick, int attempt);

    [LoggerMessage(2, LogLevel.Error, "Job {Path}: tick {Tick:u} failed")]
    internal partial void TickFailed(string path, DateTimeOffset tick, Exception exception);

    [LoggerMessage(3, LogLevel.Warning, "Job {Path}: lost the claim of tick {Tick:u}; the tick runs again unless it was cancelled")]
    internal partial void TickLost(string path, DateTimeOffset tick);

    [LoggerMessage(4, LogLevel.Warning, "Job {Path}: the ticks from {First:u} to {Last:u} are {Outcome}: {Reason}")]
    internal partial void TicksNotRun(string path, DateTimeOffset first, DateTimeOffset last, JobOutcome outcome, string? reason);

    [LoggerMessage(5, LogLevel.Warning, "Job {Path}: cannot record the result of tick {Tick:u}; the tick may run again. {Reason}")]
    internal partial void NotRecorded(string path, DateTimeOffset tick, string reason);

    [LoggerMessage(
        6, LogLevel.Warning,
        "Job {Path}: ticks up to {Cursor:u} are done, but it is {Now:u}. Check the clocks; deleting the znode resets the job")]
    internal partial void ClocksDiffer(string path, DateTimeOffset cursor, DateTimeOffset now);

    [LoggerMessage(
        66, LogLevel.Warning,
        "Job {Path}: the clock of this machine shows {Local:u}, but the server's shows {Server:u}; jobs use the server's time")]
    internal partial void ClockIsAhead(string path, DateTimeOffset local, DateTimeOffset server);

    [LoggerMessage(
        67, LogLevel.Warning,
        "Job {Path}: the schedule '{Own}' yields to '{Stored}' of other instances. Give all instances the same time zone")]
    internal partial void ZonesDiffer(string path, JobSchedule own, string stored);

    [LoggerMessage(
        68, LogLevel.Warning, "Queue {Path}: lost the claim or the lease of element {Id}; it runs again unless it was cancelled")]
    internal partial void ElementLost(string path, Guid id);

    [LoggerMessage(
        90, LogLevel.Error,
        "Queue {Path}: cannot count attempts, so a failing element blocks the queue. Permit writes and creates there. {Reason}")]
    internal partial void AttemptsNotCounted(string path, string reason);

    [LoggerMessage(69, LogLevel.Warning, "The count {Path} {Problem}, so no lease is granted until it is set")]
    internal partial void CountIsInvalid(string path, string problem);

    [LoggerMessage(
        70, LogLevel.Warning,
        "{Path} belongs to the live session 0x{Owner:x}; waiting for its end. Two processes probably have the same id")]
    internal partial void NodeHasOtherOwner(string path, long owner);

    [LoggerMessage(7, LogLevel.Warning, "A request for {Path} failed; retrying. {Reason}")]
    private partial void Retrying(string path, string reason);

    [LoggerMessage(8, LogLevel.Warning, "Group {Path}: lost partition {Index}")]
    internal partial void PartitionLost(string path, int index);

    [LoggerMessage(9, LogLevel.Error, "Group {Path}: partition {Index} failed; it starts again if it is still assigned")]
    internal partial void PartitionFailed(string path, int index, Exception exception);

    [LoggerMessage(10, LogLevel.Warning, "Job {Path}: {Warning}")]
    internal partial void ScheduleIsAmbiguous(string path, string warning);

    [LoggerMessage(
        11, LogLevel.Warning, "Group {Path}: the callback of partition {Index} still runs {Seconds} s after its cancellation")]
    internal partial void PartitionHangs(string path, int index, double seconds);

    [LoggerMessage(EventId = 12, Message = "Job {Path}: tick {Tick:u} waits for {Reason}")]
    private partial void TickWaits(LogLevel level, string path, DateTimeOffset tick, string reason);

    [LoggerMessage(13, LogLevel.Warning, "Job {Path}: tick {Tick:u} starts again at {RetryAt:u}")]
    internal partial void TickIsRetried(string path, DateTimeOffset tick, DateTimeOffset retryAt);

    [LoggerMessage(14, LogLevel.Warning, "Job {Path}: tick {Tick:u} still runs {Since}; it may hang")]
    internal partial void TickHangs(string path, DateTimeOffset tick, string since);

    [LoggerMessage(15, LogLevel.Warning, "Job {Path}: tick {Tick:u} will not notice a cancellation. {Reason}")]
    internal partial void NotCancellable(string path, DateTimeOffset tick, string reason);

    [LoggerMessage(16, LogLevel.Error, "Queue {Path}: attempt {Attempt} at element {Id} failed")]
    internal partial void ElementFailed(string path, int attempt, Guid id, Exception exception);

    [LoggerMessage(40, LogLevel.Warning, "Queue {Path}: the worker of element {Id} still runs after {Seconds} s; it may hang")]
    internal partial void ElementHangs(string path, Guid id, double seconds);

    [LoggerMessage(17, LogLevel.Error, "Queue {Path}: moved an element to {DeadLetter}: {Reason}")]
    internal partial void ElementIsDead(string path, string deadLetter, string reason);

    [LoggerMessage(19, LogLevel.Warning, "Queue {Path}: cannot delay an element or make it a dead letter; releasing it. {Reason}")]
    internal partial void ElementNotMoved(string path, string reason);

    [LoggerMessage(20, LogLevel.Error, "Queue {Path}: {Name} {Reason}, so it stays in the queue until it is deleted")]
    internal partial void ElementIsSkipped(string path, string name, string reason);

    [LoggerMessage(21, LogLevel.Warning, "Job {Path}: the schedule has no future tick")]
    internal partial void ScheduleHasEnded(string path);

    [LoggerMessage(41, LogLevel.Warning, "The work for {Path} failed during a stop or after the loss of its claim; it runs again")]
    private partial void InterruptedWorkFailed(string path, Exception exception);

    [LoggerMessage(42, LogLevel.Error, "The job {Entry} is invalid, and keeps its last valid settings if it had any: {Reason}")]
    internal partial void JobEntryIsInvalid(string entry, string reason);

    [LoggerMessage(43, LogLevel.Error, "Job {Path} cannot run; retrying in a minute")]
    internal partial void JobCannotRun(string path, Exception exception);

    [LoggerMessage(46, LogLevel.Error, "Job {Path} is invalid, and does not run in this instance: {Reason}")]
    internal partial void JobIsRejected(string path, string reason);

    [LoggerMessage(44, LogLevel.Warning, "Job {Path}: cannot record its removal, so it can become overdue. {Reason}")]
    internal partial void JobNotRemoved(string path, string reason);

    [LoggerMessage(
        45, LogLevel.Warning,
        "Job {Path}: dropped the ticks from {From:u} until {Until:u}, because {Reason}. Their dependents wait for an operator")]
    internal partial void TicksDropped(string path, DateTimeOffset from, DateTimeOffset until, string reason);

    [LoggerMessage(60, LogLevel.Warning, "The jobs of {Sections} wait for {Awaited}")]
    internal partial void JobsWait(string sections, string awaited);

    [LoggerMessage(61, LogLevel.Information, "The configuration is complete, so the jobs of {Sections} follow it")]
    internal partial void JobsContinue(string sections);

    [LoggerMessage(
        62, LogLevel.Warning,
        "{Provider} {Failure}. Its jobs keep their settings; to remove them, save a valid source without their entries")]
    internal partial void JobSourceFailed(string provider, string failure);

    [LoggerMessage(63, LogLevel.Warning, "The job {Entry} may not do what its author expects: {Warning}")]
    internal partial void JobEntryIsDoubtful(string entry, string warning);

    [LoggerMessage(64, LogLevel.Warning, "Job {Path}: cannot record the {Subject} of its entry. {Reason}")]
    internal partial void JobEntryNotRecorded(string path, string subject, string reason);

    [LoggerMessage(
        65, LogLevel.Warning,
        "Job {Path}: its entry has returned, but the job is still paused. `coordination job resume` ends the pause")]
    internal partial void JobReturnsPaused(string path);
}
