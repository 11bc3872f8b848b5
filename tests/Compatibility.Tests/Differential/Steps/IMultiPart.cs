using Coordination.Compatibility.Tests.Differential.Playing;

namespace Coordination.Compatibility.Tests.Differential.Steps;

/// <summary>A request that can be part of a multi or a multiRead.</summary>
internal interface IMultiPart
{
    MultiOperation ToMultiOperation(Side side);
}
