using Coordination.Engine.Requests;
using Coordination.Simulation.Tests.Clusters.Connecting;

namespace Coordination.Simulation.Tests.Clusters.Silos;

/// <summary>A client's write in the pipeline.</summary>
internal sealed class ConnectionWrite(ServedConnection connection, Caller caller, ClientRequest request, TimeSpan receivedAt)
    : WriteRequest(caller, request.Operation!, request.Cxid)
{
    public ClientRequest Request => request;

    public TimeSpan ReceivedAt => receivedAt;

    /// <inheritdoc/>
    public override void Complete(in WriteOutcome outcome) => connection.Complete(this, outcome);
}
