using Coordination.Compatibility.Tests.Differential.Playing;

namespace Coordination.Compatibility.Tests.Differential.Steps;

/// <summary>Attaches the session with a new connection, even if the old one is still open.</summary>
internal sealed record AttachStep(int Session, AttachKind Kind, int TimeoutMilliseconds) : Step(Session)
{
    public override Task PlayAsync(Side side) => side.ReattachAsync(Session, Kind, TimeoutMilliseconds);

    public override string ToString() => $"attach {Kind} timeout={TimeoutMilliseconds}";
}
