namespace Coordination.Cluster.Tests.Histories.Checking;

/// <summary>A violated promise and the details.</summary>
internal sealed record Violation(string Promise, string What)
{
    public override string ToString() => $"{Promise}: {What}";
}
