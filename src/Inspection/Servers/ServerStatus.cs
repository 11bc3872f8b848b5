using System.Globalization;
using Coordination.Client;

namespace Coordination.Inspection.Servers;

/// <summary>What a server says about itself, by the names of <c>mntr</c> without their prefix.</summary>
internal sealed class ServerStatus
{
    private static readonly Dictionary<string, string> _namesOfSrvr = new()
    {
        ["Zookeeper version"] = "version",
        ["Received"] = "packets_received",
        ["Connections"] = "num_alive_connections",
        ["Outstanding"] = "outstanding_requests",
        ["Zxid"] = "zxid",
        ["Mode"] = "server_state",
        ["Draining"] = "draining",
        ["Node count"] = "znode_count",
    };

    private readonly Dictionary<string, string> _values = [];

    public ServerStatus(ServerAnswer srvr, ServerAnswer mntr)
    {
        Server = srvr.Server;
        Srvr = srvr;
        Mntr = mntr;
        foreach (string line in (mntr.Text ?? "").Split('\n'))
        {
            if (line.StartsWith("zk_", StringComparison.Ordinal) && line.Split('\t') is [var name, var value])
                _values[name["zk_".Length..]] = value.Trim();
        }
        TakeSrvr(srvr.Text ?? "");
    }

    public ServerAddress Server { get; }

    public ServerAnswer Srvr { get; }

    public ServerAnswer Mntr { get; }

    /// <summary>Null if the server was not asked for its diagnosis.</summary>
    public ServerAnswer? Diag { get; set; }

    /// <inheritdoc cref="ServerAnswer.IsWaiting"/>
    public bool IsWaiting => Role is null && (Srvr.IsWaiting || Mntr.IsWaiting);

    public bool IsSilo => Version?.Contains("-coordination-", StringComparison.Ordinal) == true;

    /// <summary>Leader, follower, observer, standalone or read-only; null if it is unknown.</summary>
    public string? Role => _values.GetValueOrDefault("server_state");

    public string? Version => _values.GetValueOrDefault("version");

    /// <summary>The last transaction that the server has applied.</summary>
    public long? Zxid => _values.TryGetValue("zxid", out string? text)
        && text.StartsWith("0x", StringComparison.Ordinal)
        && long.TryParse(text.AsSpan(2), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out long zxid) ? zxid : null;

    /// <summary>How many transactions the server has not applied yet; at least so many if they are of another epoch.</summary>
    public long? Lag { get; private set; }

    /// <summary>The time of the last flush; only a silo of an ensemble reports it.</summary>
    public double? FlushMilliseconds => Number("ensemble_last_flush_ms");

    /// <summary>The elections since its start; null for a standalone server.</summary>
    public long? Elections => Role == "standalone" ? null : (long?)Number("cnt_election_time");

    /// <summary>A number; null if the server has not reported it.</summary>
    public double? Number(string name) => double.TryParse(
        _values.GetValueOrDefault(name), NumberStyles.Float, CultureInfo.InvariantCulture, out double value) ? value : null;

    /// <summary>Compares it to the last transaction of the ensemble.</summary>
    /// <param name="last">The highest zxid of all servers.</param>
    /// <param name="later">What this server has answered after that zxid was known; null if it was not asked again.</param>
    public void Compare(long last, ServerAnswer? later)
    {
        if (later?.Text is { } text)
            TakeSrvr(text);
        if (Zxid is { } zxid)
            Lag = LagOf(zxid, last);
    }

    /// <inheritdoc cref="Lag"/>
    public static long LagOf(long zxid, long last) =>
        zxid >= last ? 0 : zxid >> 32 == last >> 32 ? last - zxid : last & uint.MaxValue;

    private void TakeSrvr(string text)
    {
        foreach (string line in text.Split('\n'))
        {
            if (line.Split(':', 2, StringSplitOptions.TrimEntries) is not [var name, var value])
                continue;
            if (_namesOfSrvr.TryGetValue(name, out string? key))
                _values[key] = value;
            else if (name == "Latency min/avg/max" && value.Split('/') is [var min, var average, var max])
                (_values["min_latency"], _values["avg_latency"], _values["max_latency"]) = (min, average, max);
        }
    }
}
