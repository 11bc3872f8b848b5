using Coordination.Inspection.Diagnosing;
using Coordination.Server.LogGrain;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Says where the log grain is, or why silos take turns. Without <c>--forward-writes</c>, there are no terms.</summary>
internal sealed class LogGrainStatus(TermDriver? terms = null, RowPoller? poller = null)
{
    public LogGrainReport Read()
    {
        if (terms is null)
            return new LogGrainReport(Silo: null, IsWriting: false, "--forward-writes is false");
        bool isWriting = terms.IsForwarding;
        return new LogGrainReport(poller?.FindHost()?.Entry.ClientAddress, isWriting, isWriting ? null : terms.ExplainTurns());
    }
}
