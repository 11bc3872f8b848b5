using System.Net;

namespace Coordination.Testing;

/// <summary>Where the silos of an <see cref="ITestCluster"/> keep their log.</summary>
public enum ClusterMode
{
    /// <summary>One silo with a data folder.</summary>
    Standalone,

    /// <summary>Silos that share a PostgreSQL server, and take turns to write.</summary>
    Postgres,

    /// <summary>Silos that share a PostgreSQL server, with <c>--forward-writes</c> as in the shipped deployments.</summary>
    LogGrain,

    /// <summary>Silos that replicate the log among their folders.</summary>
    Ensemble,
}

/// <summary>The silo processes of one service, in any mode. <see cref="TestCluster"/> starts one, and has the operations that are
/// the same in all modes.</summary>
public interface ITestCluster : IAsyncDisposable
{
    ClusterMode Mode { get; }

    ClusterOptions Options { get; }

    /// <summary>All silos that were started, including stopped ones.</summary>
    IReadOnlyList<SiloProcess> Silos { get; }

    /// <summary>The addresses for Orleans clients, in the order of <see cref="Silos"/>.</summary>
    IReadOnlyList<IPEndPoint> Gateways { get; }

    /// <summary>The addresses for other silos, in the order of <see cref="Silos"/>.</summary>
    IReadOnlyList<IPEndPoint> SiloPorts { get; }

    /// <summary>Adds a silo as an operator would, and waits until it serves sessions.</summary>
    /// <exception cref="NotSupportedException">The silo is standalone.</exception>
    Task<SiloProcess> AddSiloAsync();
}
