using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Protocol;
using Coordination.Simulation.Tests.Clusters.Connecting;

namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>Silos apply a numbered write again when it is sent again.</summary>
internal sealed class RepeatedWrites : Mutations
{
    public override OnceNumber NumberOf(ClientRequest request, long session, CoordinationState state) =>
        request.Once.IsGiven && state.FindStoredResponse(session, request.Once.Number, request.Operation!, []) == ErrorCode.Ok
            ? default
            : request.Once;
}
