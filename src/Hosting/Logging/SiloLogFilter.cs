using Coordination.Grains;
using Coordination.Logging;
using Coordination.Storage;
using Coordination.Storage.Disks;
using Orleans.Runtime;

namespace Coordination.Hosting.Logging;

/// <summary>The log of a silo, without the effects of its own stop, of the planned stops of other silos, and of Orleans clients
/// that are gone.</summary>
internal sealed class SiloLogFilter(RepetitionLimit loggers, PlannedStops stops) : OrleansLogFilter(loggers)
{
    // Its messages list all silos, including those that have left, whatever their subject is.
    private const string MembershipTable = "Orleans.Runtime.MembershipService.MembershipTableManager";
    private const string Reminders = "Orleans.Runtime.ReminderService.LocalReminderService";

    private static readonly string[] _messaging =
        ["Orleans.Messaging", "Orleans.Runtime.Messaging", "Orleans.Runtime.CallbackData"];

    protected override bool IsPlanned(string category, string message, Exception? failure)
    {
        if (stops.LacksTable)
            return true;
        // A server that has left its ensemble has no log any more, and the reminders can notice that before the membership does.
        if (stops.IsStopping && category == Reminders && failure?.GetBaseException() is LogUnavailableException)
            return true;
        if (!CanFollowStop(failure) || category == MembershipTable)
            return false;
        if (IsOfLostClient(message, failure))
            return true;
        bool isOfMessage = IsUnreachable(failure) || _messaging.Any(name => category.StartsWith(name, StringComparison.Ordinal));
        return (stops.IsStopping && isOfMessage) || stops.AreNamedIn($"{message} {failure}");
    }

    // The tasks of the silo meet the same failures, and an ensemble has no leader for a moment when its leader stops. The
    // message of a full volume names its file.
    protected override bool NeedsNoStackTrace(string category, LogLevel level, Exception failure) =>
        base.NeedsNoStackTrace(category, level, failure)
        || failure.GetBaseException() is LogUnavailableException or OrleansException || FullVolume.IsCauseOf(failure);

    // Orleans reports each attempt at each call. The subscription reports its client once, and a session reports its expiry.
    private static bool IsOfLostClient(string message, Exception? failure) =>
        failure?.GetBaseException() is ClientNotAvailableException
        || message.Contains(nameof(ClientNotAvailableException), StringComparison.Ordinal)
        || (message.Contains("sys.client/", StringComparison.Ordinal)
            && message.Contains(nameof(IZnodeObserver), StringComparison.Ordinal));
}
