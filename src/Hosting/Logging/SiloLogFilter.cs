using Coordination.Logging;
using Coordination.Storage;
using Orleans.Runtime;

namespace Coordination.Hosting.Logging;

/// <summary>The log of a silo, without the effects of its own stop and of the planned stops of other silos.</summary>
internal sealed class SiloLogFilter(RepetitionLimit loggers, PlannedStops stops) : OrleansLogFilter(loggers)
{
    // Its messages list all silos, including those that have left, whatever their subject is.
    private const string MembershipTable = "Orleans.Runtime.MembershipService.MembershipTableManager";

    private static readonly string[] _messaging =
        ["Orleans.Messaging", "Orleans.Runtime.Messaging", "Orleans.Runtime.CallbackData"];

    protected override bool IsPlanned(string category, string message, Exception? failure)
    {
        if (stops.LacksTable)
            return true;
        if (!CanFollowStop(failure) || category == MembershipTable)
            return false;
        bool isOfMessage = IsUnreachable(failure) || _messaging.Any(name => category.StartsWith(name, StringComparison.Ordinal));
        return (stops.IsStopping && isOfMessage) || stops.AreNamedIn($"{message} {failure}");
    }

    // The tasks of the silo meet the same failures, and an ensemble has no leader for a moment when its leader stops. The
    // message of a full volume names its file.
    protected override bool NeedsNoStackTrace(string category, LogLevel level, Exception failure) =>
        base.NeedsNoStackTrace(category, level, failure)
        || failure.GetBaseException() is LogUnavailableException or OrleansException || FullVolume.IsCauseOf(failure);
}
