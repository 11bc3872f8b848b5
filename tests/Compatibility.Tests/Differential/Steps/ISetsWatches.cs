namespace Coordination.Compatibility.Tests.Differential.Steps;

/// <summary>A request that can set watches.</summary>
internal interface ISetsWatches
{
    IEnumerable<(string Path, WatchKind Kind)> Watches();
}
