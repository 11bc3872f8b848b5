using Coordination.Engine;
using Coordination.Engine.Requests;
using Coordination.Simulation.Tests.Clusters.Checking;

namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>The response to a repeated write contains the current Stat of the znode instead of the original result.</summary>
internal sealed class CurrentStatInResponses : Mutations
{
    public override string RepeatedResponse(string response, CoordinationState state, WriteRequest write) =>
        write.Operation is SetDataOperation set && state.Tree.Find(set.Path) is { } node
            ? WriteText.Of(set, [new ChangeResult(set.Path, node.Stat)])
            : response;
}
