namespace Coordination.Compatibility.Tests.Differential.Steps;

internal enum WatchKind
{
    Standard,
    Persistent,
    PersistentRecursive,
}
