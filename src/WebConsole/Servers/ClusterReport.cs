using Coordination.Inspection.Diagnosing;

namespace Coordination.WebConsole.Servers;

/// <summary>The state of all servers.</summary>
/// <param name="Servers">The servers.</param>
/// <param name="Problems">What is wrong.</param>
/// <param name="Notes">What could not be checked.</param>
public sealed record ClusterReport(
    IReadOnlyList<ServerReport> Servers, IReadOnlyList<Finding> Problems, IReadOnlyList<string> Notes);

/// <summary>The state of one server. A property is null if the server does not report it.</summary>
/// <param name="Address">The address for clients.</param>
public sealed record ServerReport(string Address)
{
    /// <summary>The number by which findings name the silo; in an ensemble, the server id.</summary>
    public int? Id { get; init; }

    /// <summary>Leader, follower, observer, standalone or read-only.</summary>
    public string? Role { get; init; }

    public string? Zxid { get; init; }

    /// <summary>How many transactions the server has not applied yet.</summary>
    public long? Lag { get; init; }

    /// <summary>How long the silo may serve clients without another heartbeat.</summary>
    public long? LeaseMilliseconds { get; init; }

    public long? Connections { get; init; }

    public long? Znodes { get; init; }

    /// <summary>The requests since the start.</summary>
    public long? Requests { get; init; }

    /// <summary>The requests since the start whose latency was measured.</summary>
    public long? MeasuredRequests { get; init; }

    /// <summary>The sum of their latencies.</summary>
    public double? LatencyMilliseconds { get; init; }

    /// <summary>The requests without a response.</summary>
    public long? QueueLength { get; init; }

    /// <summary>The resident memory of the process.</summary>
    public long? MemoryBytes { get; init; }

    /// <summary>The flushes of the log since the start.</summary>
    public long? Commits { get; init; }

    /// <summary>In an ensemble: the time of the last flush, or of the one in progress if that is longer.</summary>
    public double? FlushMilliseconds { get; init; }

    /// <summary>In an ensemble: the elections since the start.</summary>
    public long? Elections { get; init; }
}
