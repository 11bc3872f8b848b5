using Coordination.Protocol;
using ErrorCode = Coordination.Protocol.ErrorCode;

namespace Coordination.Client.Recipes;

/// <summary>What an error says about its request.</summary>
internal enum ErrorClass
{
    /// <summary>The request was not applied, and may succeed later.</summary>
    NotApplied,

    /// <summary>The request is applied by the time a later sync returns, or never.</summary>
    OutcomeUnknown,

    /// <summary>The session has ended with its ephemeral znodes. The request may succeed in the next one.</summary>
    SessionEnded,

    /// <summary>The request was not applied, and a repetition fails until the tree, a permission or the request changes.</summary>
    Permanent,
}

/// <summary>The classes of errors, and the delays and limits of retries.</summary>
internal static class Retry
{
    /// <summary>How often in a row a request may fail while a caller waits for it, because the connection was lost or the server
    /// rejected it. The request itself may be the cause. With the delays, this takes about 20 seconds.</summary>
    internal const int MaxFailures = 20;

    /// <summary>How often in a row a parent may be missing that was just created.</summary>
    internal const int MaxMissing = 5;

    /// <summary>How often in a row two responses may contradict each other, such as NoNode for a set and NodeExists for the
    /// following create. Another client may have been faster, or a server may lag behind.</summary>
    internal const int MaxContradictions = 20;

    private const int MinDelayMilliseconds = 10;
    private const int MaxDelayMilliseconds = 2000;

    // A silo answers SystemError while its disk is full, its database is unavailable, or its tree is above the memory limit.
    internal static ErrorClass Classify(ICoordinationError exception) => exception switch
    {
        TransactionFailedException failure => Classify(failure.Reason),
        ConnectionLossException { Outcome: not RequestOutcome.Unknown } => ErrorClass.NotApplied,
        { Code: ErrorCode.SystemError or ErrorCode.ThrottledOperation or ErrorCode.NotReadOnly } => ErrorClass.NotApplied,
        // Only a direct call of a grain fails in this way, and succeeds with a new ticket.
        { Code: ErrorCode.SessionMoved } => ErrorClass.NotApplied,
        { Code: ErrorCode.ConnectionLoss or ErrorCode.OperationTimeout or ErrorCode.RequestTimeout } => ErrorClass.OutcomeUnknown,
        { Code: ErrorCode.SessionExpired or ErrorCode.UnknownSession } => ErrorClass.SessionEnded,
        _ => ErrorClass.Permanent,
    };

    /// <summary>Whether the same request may succeed later, possibly in another session.</summary>
    internal static bool IsTransient(ICoordinationError exception) => Classify(exception) != ErrorClass.Permanent;

    /// <summary>Whether the request may have been applied in a session that continues.</summary>
    internal static bool IsUnknown(CoordinationException exception) => Classify(exception) == ErrorClass.OutcomeUnknown;

    /// <summary>Whether the request may have been applied, possibly just before the end of its session.</summary>
    internal static bool MayBeApplied(CoordinationException exception) =>
        IsUnknown(exception) || exception is SessionExpiredException { Outcome: RequestOutcome.Unknown };

    /// <summary>Whether a transient error occurred although the client has a read-write server. The client's state and its log show
    /// the cause of all other transient errors.</summary>
    internal static bool IsRejection(CoordinationException exception) => Classify(exception) == ErrorClass.NotApplied
        && exception.Code is not (ErrorCode.ConnectionLoss or ErrorCode.NotReadOnly);

    /// <summary>Whether a permanent error depends on the present tree, so that a request may succeed after reading it
    /// again.</summary>
    internal static bool IsConflict(CoordinationException exception) => exception.Code is ErrorCode.BadVersion or ErrorCode.NoNode
        or ErrorCode.NodeExists or ErrorCode.NotEmpty or ErrorCode.QuotaExceeded or ErrorCode.LimitExceeded;

    /// <summary>Waits before a retry. There is no delay before the first one. Later delays double from 10 milliseconds to 2
    /// seconds, with random jitter.</summary>
    /// <param name="client">The client, whose clock is used.</param>
    /// <param name="failures">The number of consecutive failures.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    internal static Task DelayAsync(ICoordinationClient client, int failures, CancellationToken cancellationToken)
    {
        if (failures <= 1)
            return cancellationToken.IsCancellationRequested ? Task.FromCanceled(cancellationToken) : Task.CompletedTask;
        double longest = Math.Min(MaxDelayMilliseconds, MinDelayMilliseconds * Math.Pow(2, failures - 2));
        var delay = TimeSpan.FromMilliseconds(longest * (0.5 + Random.Shared.NextDouble() / 2));
        return Task.Delay(delay, client.TimeProvider, cancellationToken);
    }
}
