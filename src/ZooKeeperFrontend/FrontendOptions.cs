using Coordination.ZooKeeperFrontend.Authentication;

namespace Coordination.ZooKeeperFrontend;

/// <summary>The options of the ZooKeeper protocol's server. Those that ZooKeeper has too are documented with its name.</summary>
internal sealed record FrontendOptions
{
    /// <summary>The maximum length of a frame, in bytes; <c>jute.maxbuffer</c>.</summary>
    public int MaxFrameLength { get; init; } = 0xfffff;

    /// <summary>The maximum number of connections per client address; 0 for no limit; <c>maxClientCnxns</c>.</summary>
    public int MaxConnectionsPerAddress { get; init; } = 10_000;

    /// <summary>The maximum number of connections; 0 for no limit; <c>maxCnxns</c>.</summary>
    public int MaxConnections { get; init; }

    /// <summary>The number of tokens of the connection throttle, of which each connect request takes one; 0 for no throttle;
    /// <c>zookeeper.connection_throttle_tokens</c>.</summary>
    public int ConnectionTokens { get; init; }

    /// <summary>The interval at which tokens are added; <c>zookeeper.connection_throttle_fill_time</c>.</summary>
    public TimeSpan ConnectionFillTime { get; init; } = TimeSpan.FromMilliseconds(1);

    /// <summary>The number of tokens added per interval; <c>zookeeper.connection_throttle_fill_count</c>.</summary>
    public int ConnectionFillCount { get; init; } = 1;

    /// <summary>The length in bytes above which a write is large; -1 for never; <c>zookeeper.largeRequestThreshold</c>.</summary>
    public int LargeRequestThreshold { get; init; } = -1;

    /// <summary>The maximum number of bytes of large writes in flight; <c>zookeeper.largeRequestMaxBytes</c>.</summary>
    public long MaxLargeRequestBytes { get; init; } = 100 << 20;

    /// <summary>The time within which a new connection must send its connect request.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Whether read-only clients are served while the silo serves no others; <c>readonlymode.enabled</c>.</summary>
    public bool AcceptsReadOnlySessions { get; init; } = true;

    /// <summary>Whether every client receives QUOTAEXCEEDED, as from ZooKeeper; an explicit <c>enforceQuota</c>.</summary>
    public bool AllClientsKnowQuotaError { get; init; }

    /// <summary>The number of a connection's writes in flight, or of its reads that are queued between them, at which the silo
    /// stops reading it.</summary>
    public int MaxWritesInFlight { get; init; } = 1000;

    /// <summary>The number of unsent bytes of a connection above which the silo stops reading it.</summary>
    public int ReadPauseThreshold { get; init; } = 256 * 1024;

    /// <summary>The number of unsent bytes of a connection above which it is closed. At least two responses of the maximum length
    /// fit.</summary>
    public int MaxUnsentBytes => Math.Max(64 << 20, 2 * MaxFrameLength);

    /// <summary>The memory that the snapshots of a connection's unsent responses may retain, in bytes; above it, the connection is
    /// closed. It is shared with the tree until the znodes change.</summary>
    public long MaxRetainedBytes => 4L * MaxUnsentBytes;

    /// <summary>The allowed four-letter words; <c>4lw.commands.whitelist</c>.</summary>
    public IReadOnlySet<string> FourLetterWords { get; init; } =
        new HashSet<string> { "srvr", "ruok", "mntr", "isro", "diag" };

    /// <summary>Whether all four-letter words are allowed: a whitelist of <c>*</c>.</summary>
    public bool AllFourLetterWords { get; init; }

    /// <summary>Measures the data and the log, in bytes, for <c>dirs</c>.</summary>
    public Func<ValueTask<(long Data, long Log)>> DataSize { get; init; } = static () => default;

    public AuthenticationOptions Authentication { get; init; } = new();

    /// <summary>Returns the lines of <c>conf</c>.</summary>
    public Func<ValueTask<IEnumerable<string>>> Configuration { get; init; } =
        static () => ValueTask.FromResult<IEnumerable<string>>([]);
}
