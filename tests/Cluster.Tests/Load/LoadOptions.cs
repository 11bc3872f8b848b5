using System.Net;

namespace Coordination.Cluster.Tests.Load;

/// <summary>The clients of a <see cref="WriteLoad"/>.</summary>
internal sealed record LoadOptions
{
    public int ClientsPerSilo { get; init; } = 2;

    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The addresses that the clients use; null for those of all silos. A test may add to the list.</summary>
    public IReadOnlyList<IPEndPoint>? Servers { get; init; }

    /// <summary>Whether the clients disconnect, move and abandon their sessions on purpose. Otherwise each stays at its silo until
    /// it loses the connection, and the end of its session fails the test.</summary>
    public bool HasFailingClients { get; init; }

    /// <summary>Whether the clients pause between requests, which leaves CPU time to the silos.</summary>
    public bool IsPaced { get; init; } = true;

    /// <summary>Whether the last zxid that a client reports when it reconnects can be that of an event, as with ZooKeeper's C
    /// client. The Java client and kazoo report only zxids of responses.</summary>
    public bool ReportsEvents { get; init; }

    /// <summary>The Orleans client of further clients, half of them with an OrleansSession; null for none.</summary>
    public Orleans.IGrainFactory? Grains { get; init; }

    public int Seed { get; init; } = ClusterSettings.Seed;
}
