using Coordination.Simulation.Tests.Clusters.Connecting;

namespace Coordination.Simulation.Tests.Clusters.Clients;

/// <summary>A numbered write that the client may send again.</summary>
internal sealed class NumberedWrite(long number, ClientRequest request)
{
    public long Number => number;

    public ClientRequest Request => request;

    /// <summary>Whether it was acknowledged.</summary>
    public bool IsDone { get; set; }

    /// <summary>Whether the client does not send it again.</summary>
    public bool IsOver { get; set; }
}
