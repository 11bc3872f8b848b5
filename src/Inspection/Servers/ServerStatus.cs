using System.Globalization;
using Coordination.Client;

namespace Coordination.Inspection.Servers;

/// <summary>What a server says about itself, by the names of <c>mntr</c> without their prefix.</summary>
internal sealed class ServerStatus
{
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

    /// <summary>Leader, follower, observer, standalone or read-only; null if it is unknown.</summary>
    public string? Role => _values.GetValueOrDefault("server_state");

    public string? Version => _values.GetValueOrDefault("version");

    /// <summary>The last transaction that the server has applied.</summary>
    public long? Zxid => _values.TryGetValue("zxid", out string? text)
        && text.StartsWith("0x", StringComparison.Ordinal)
        && long.TryParse(text.AsSpan(2), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out long zxid) ? zxid : null;

    /// <summary>How many transactions the server has not applied yet; at least so many if they are of another epoch.</summary>
    public long? Lag { get; private set; }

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
            switch (name)
            {
                case "Zookeeper version":
                    _values["version"] = value;
                    break;
                case "Latency min/avg/max" when value.Split('/') is [var min, var average, var max]:
                    _values["min_latency"] = min;
                    _values["avg_latency"] = average;
                    _values["max_latency"] = max;
                    break;
                case "Received":
                    _values["packets_received"] = value;
                    break;
                case "Connections":
                    _values["num_alive_connections"] = value;
                    break;
                case "Outstanding":
                    _values["outstanding_requests"] = value;
                    break;
                case "Zxid":
                    _values["zxid"] = value;
                    break;
                case "Mode":
                    _values["server_state"] = value;
                    break;
                case "Node count":
                    _values["znode_count"] = value;
                    break;
            }
        }
    }
}
