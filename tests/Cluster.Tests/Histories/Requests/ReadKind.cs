namespace Coordination.Cluster.Tests.Histories.Requests;

internal enum ReadKind
{
    Exists,
    Data,
    Children,
}
