using Coordination.Cluster.Tests.Histories.Promises;
using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Checking;

/// <summary>Checks a history against all promises.</summary>
internal static class HistoryChecker
{
    private const int MaxOfEach = 10;

    public static IReadOnlyList<IPromise> Promises { get; } =
    [
        new AcknowledgedWritesAreLoggedOnce(),
        new NumberedWritesAreAppliedOnce(),
        new EntriesMatchRequests(),
        new RejectedWritesAreNotLogged(),
        new ErrorsAreCorrect(),
        new CommittedWritesAreValid(),
        new WritesAreLinearizable(),
        new SessionWritesKeepTheirOrder(),
        new ReadsShowOneState(),
        new SessionsNeverReadOlderStates(),
        new SyncReturnsTheLatestState(),
        new ReadsAreRecent(),
        new SequentialNamesAscend(),
        new EventsArriveOnceBeforeTheNewState(),
        new EphemeralsEndWithTheirSession(),
        new SessionsEndByCloseOrTimeout(),
        new DeadSessionsEndInTime(),
        new ServiceReturns(),
        new MovedSessionIsFenced(),
        new LocksHaveOneHolder(),
        new GrainCallsMatchTheLog(),
        new SubscribersMissNothingSilently(),
    ];

    /// <summary>Returns all violations, limited to the first few of each promise.</summary>
    public static IReadOnlyList<Violation> Check(RunHistory history)
    {
        var violations = new List<Violation>();
        violations.AddRange(
            history.ProtocolViolations.Take(MaxOfEach).Select(violation => new Violation("the protocol", violation)));
        if (history.Loss is not { } loss)
            return [.. violations, .. CheckOneLog(history)];
        // These promises hold across a loss, too.
        violations.AddRange(Check(history, new ServiceReturns()));
        violations.AddRange(Check(history, new SessionsNeverReadOlderStates()));
        violations.AddRange(Check(history, new LostWritesAreNotServed()));
        violations.AddRange(CheckOneLog(LossSplit.Before(history, loss)).Select(
            violation => violation with { What = $"before the loss: {violation.What}" }));
        violations.AddRange(CheckOneLog(LossSplit.After(history, loss)));
        return violations;
    }

    private static IReadOnlyList<Violation> CheckOneLog(RunHistory history)
    {
        var violations = Check(history, new LogCanBeReplayed()).ToList();
        // The other promises replay the log, so it has to be valid.
        return violations.Count > 0 ? violations : [.. Promises.SelectMany(promise => Check(history, promise))];
    }

    private static IEnumerable<Violation> Check(RunHistory history, IPromise promise) =>
        promise.FindViolations(history).Take(MaxOfEach).Select(what => new Violation(promise.GetType().Name, what));
}
