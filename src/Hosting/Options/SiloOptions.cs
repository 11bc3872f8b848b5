using System.Net;
using Coordination.Engine.Log;
using Coordination.Engine.Security;
using Coordination.Server.Memory;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.Hosting.Options;

/// <summary>The values of the <see cref="KnownOptions"/>: <c>options[KnownOptions.TickTime]</c>.</summary>
/// <remarks>A value has a property only if it is computed, is read from a file, or changes while the silo starts.</remarks>
internal sealed record SiloOptions(IConfiguration Values)
{
    public const string DefaultDataDir = "data";
    public const string DefaultCluster = "coordination";

    // Manuals recommend 1 GB or more for jute.maxbuffer, to mean no limit. A write must fit into one row of the log.
    private const int MaxFrameLength = LogRow.MaxBodyLength - (1 << 20);

    /// <summary>False for a silo inside an application that serves no other clients.</summary>
    public bool HasClientPort { get; init; } = true;

    /// <summary>Whether the silo shares its process, and so its heap, with an application.</summary>
    public bool IsEmbedded { get; init; }

    /// <summary>Whether the <c>server.N</c> lines of a zoo.cfg list the ensemble.</summary>
    public bool HasServersOfZooCfg { get; init; }

    /// <summary>Whether the only server of a zoo.cfg has a new folder, so that it imports ZooKeeper's data itself.</summary>
    public bool FoundsAlone { get; init; }

    public MemoryLimits Memory => MemoryLimits.Default with
    {
        IsEmbedded = IsEmbedded,
        Soft = this[KnownOptions.MemorySoftLimit],
        Hard = this[KnownOptions.MemoryHardLimit],
        FixedClients = KnownOptions.ConnectionMemoryLimit.Text(Values) is null ? null : this[KnownOptions.ConnectionMemoryLimit],
    };

    public int HttpPort { get; init; } = KnownOptions.HttpPort.Read(Values);
    public ConsoleOptions Console { get; init; } = ConsoleOptions.Read(Values);

    public string DataDir { get; init; } = KnownOptions.DataDir.Text(Values) ?? DefaultDataDir;

    /// <summary>The zxid at which an empty log begins; 0 for the default.</summary>
    public long FirstZxid { get; init; } = SiloOptionsReader.FirstZxid(Values);

    public string Cluster { get; init; } = KnownOptions.Cluster.Text(Values) ?? DefaultCluster;

    /// <summary>The host and port at which clients reach the silo. Without the option, a guess that only reports show.</summary>
    public string AdvertisedClientAddress { get; init; } = SiloOptionsReader.AdvertisedClientAddress(Values);

    /// <summary>The name of this silo in findings, in <c>top</c> and in the console.</summary>
    public string ReportedAddress => SiloOptionsReader.ReportedAddress(this);

    /// <summary>Whether <see cref="AdvertisedClientAddress"/> belongs into <c>/zookeeper/config</c>.</summary>
    public bool PublishesClientAddress { get; init; } = KnownOptions.AdvertisedClientAddress.Text(Values) is not null;
    public SiloRole PeerType { get; init; } = SiloOptionsReader.PeerType(Values);

    public int SiloPort { get; init; } =
        KnownOptions.SiloPort.Read(Values, min: KnownOptions.IsCluster(Values) ? 1 : 0);
    public int GatewayPort { get; init; } = KnownOptions.GatewayPort.Read(Values);

    public int JuteMaxBuffer { get; init; } = Math.Min(KnownOptions.JuteMaxBuffer.Read(Values), MaxFrameLength);

    public DigestAlgorithm DigestAlgorithm { get; init; } = SecurityOptionsReader.DigestAlgorithm(Values);
    public string? SuperDigest { get; init; } = SecurityOptionsReader.SuperDigest(Values);

    /// <summary>A client must authenticate with one of these schemes first; empty if it need not.</summary>
    public IReadOnlySet<string> EnforcedAuthSchemes { get; init; } = SecurityOptionsReader.EnforcedSchemes(Values);

    public SaslOptions Sasl { get; init; } = SaslOptions.Read(Values);

    /// <summary>The present passwords of the SASL users, by user.</summary>
    public ILookup<string, string> SaslPasswords => Sasl.Users.Passwords;

    /// <summary>TLS for ZooKeeper clients; null if no port accepts it.</summary>
    public TlsOptions? Tls { get; init; } = TlsOptionsReader.Read(Values);

    /// <summary>TLS on the silo port and the gateway port; null if they do not use it.</summary>
    public TlsOptions? SiloTls { get; init; } = TlsOptionsReader.ReadForSilos(Values);

    /// <summary>The format level of a new log. An ensemble raises it when it knows the versions of all servers.</summary>
    public int FirstFormatLevel => Math.Min(this[KnownOptions.FormatLevel], LogFormat.InitialLevel);

    public IPEndPoint ClientEndPoint =>
        HasClientPort ? new(this[KnownOptions.ClientAddress], this[KnownOptions.ClientPort]) : new(IPAddress.Any, 0);

    public IPEndPoint SecureClientEndPoint => new(this[KnownOptions.SecureClientAddress], this[KnownOptions.SecureClientPort]);

    /// <summary>The port with only the metrics; null if there is none, or if it is the HTTP port, which has them too.</summary>
    public IPEndPoint? MetricsEndPoint => this[KnownOptions.MetricsPort] is not 0 and var port
        && !(port == HttpPort && this[(Option)KnownOptions.HttpPort] is not null)
            ? new IPEndPoint(this[KnownOptions.MetricsAddress], port)
            : null;

    /// <inheritdoc cref="ZooCfgOptions.OptionalMetricsPort"/>
    public bool IsMetricsPortOptional => Values[ZooCfgOptions.OptionalMetricsPort] is not null;

    public string? this[Option option] => option.Text(Values);

    public int this[NumberOption option] => option.Read(Values);

    public TimeSpan this[MillisecondsOption option] => TimeSpan.FromMilliseconds(option.Read(Values));

    public long this[MegabytesOption option] => (long)option.Read(Values) << 20;

    public bool this[FlagOption option] => option.Read(Values);

    public TimeSpan? this[IntervalFlagOption option] => option.Read(Values);

    public IPAddress this[AddressOption option] => option.Read(Values);

    public IReadOnlySet<string> this[ListOption option] => option.Read(Values);
}
