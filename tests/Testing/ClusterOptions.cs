using System.Net;

namespace Coordination.Testing;

/// <summary>The options of an <see cref="ITestCluster"/>. Functions take the index of a silo.</summary>
public sealed record ClusterOptions
{
    /// <summary>The initial number of silos.</summary>
    public int Silos { get; init; } = 3;

    /// <summary>Whether to pass only the database, the client port and <see cref="Arguments"/>. The other options must then have
    /// the silo's default values.</summary>
    public bool UsesDefaults { get; init; }

    /// <inheritdoc cref="SiloOptions.NeedsNewProcess"/>
    public bool NeedsNewProcesses { get; init; }

    /// <summary>Whether silos on PostgreSQL forward their writes to the log grain.</summary>
    public bool ForwardsWrites { get; init; }

    /// <summary>The name of the cluster, and of its schema.</summary>
    public string Name { get; init; } = "cluster";

    /// <summary>The tick. Session timeouts are 2 to 20 ticks.</summary>
    public TimeSpan TickTime { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The time without heartbeats after which the other silos own the sessions of a silo.</summary>
    public TimeSpan Lease { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Returns the connection string of a silo, from the direct one. For silos behind a <see cref="TcpProxy"/>.</summary>
    public Func<int, string, string> ConnectionString { get; init; } = (_, direct) => direct;

    /// <summary>Returns additional arguments of a silo.</summary>
    public Func<int, IReadOnlyList<string>> Arguments { get; init; } = _ => [];

    /// <summary>The version of all silos at their first start.</summary>
    public SiloVersion Version { get; init; } = SiloVersion.Current;

    /// <summary>Returns additional environment variables of a silo.</summary>
    public Func<int, IReadOnlyDictionary<string, string>> Environment { get; init; } = _ => new Dictionary<string, string>();

    /// <summary>The election timeout of an ensemble; null for the default.</summary>
    public TimeSpan? ElectionTimeout { get; init; }

    /// <summary>The network namespaces of the silos; null for that of the test.</summary>
    public SiloNetworks? Networks { get; init; }

    /// <summary>How much longer each flush takes, in the silos and in their database.</summary>
    public TimeSpan FlushDelay { get; init; }

    /// <summary>The least round trip between two silos, and between a silo and its database. Timers can add a few
    /// milliseconds.</summary>
    public TimeSpan RoundTrip { get; init; }

    /// <summary>The timeout for the start of a silo, while others start too.</summary>
    public TimeSpan ReadyWithin { get; init; } = TimeSpan.FromSeconds(120);

    /// <summary>Silos with default options, as in the documentation.</summary>
    public static ClusterOptions Default { get; } = new()
    {
        UsesDefaults = true,
        Name = "coordination",
        TickTime = TimeSpan.FromSeconds(2),
        Lease = TimeSpan.FromSeconds(10),
    };

    /// <summary>Silos on which a busy machine causes no elections and ends no leases.</summary>
    public static ClusterOptions LongTimeouts { get; } = new()
    {
        TickTime = TimeSpan.FromSeconds(2),
        Lease = TimeSpan.FromSeconds(20),
        ElectionTimeout = TimeSpan.FromSeconds(1),
    };

    internal SiloPlace Place(int silo) => Networks is null
        ? new SiloPlace(null, IPAddress.Loopback, IPAddress.Loopback)
        : new SiloPlace(Networks.NamespaceOf(silo), Networks.ClientAddressOf(silo), Networks.SiloAddressOf(silo));
}

/// <summary>The network of a silo.</summary>
/// <param name="NetworkNamespace">The network namespace; null for that of the test.</param>
/// <param name="ClientAddress">The address for clients.</param>
/// <param name="SiloAddress">The address for other silos.</param>
internal readonly record struct SiloPlace(string? NetworkNamespace, IPAddress ClientAddress, IPAddress SiloAddress);
