namespace Coordination.Compatibility.Tests.Differential.Steps;

/// <summary>A request that sets an ACL.</summary>
internal interface IHasAcl
{
    string Path { get; }

    /// <summary>Whether the ACL denies reading to some clients.</summary>
    bool DeniesReading { get; }
}
