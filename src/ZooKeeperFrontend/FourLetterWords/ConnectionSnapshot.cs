using System.Net;
using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.FourLetterWords;

/// <summary>The statistics of a connection as <c>stat</c>, <c>cons</c> and the AdminServer show them. Times are in milliseconds.
/// </summary>
/// <param name="IsSecure">Whether the connection is encrypted.</param>
/// <param name="Received">Packets received from the client.</param>
/// <param name="Sent">Packets sent to the client.</param>
/// <param name="Outstanding">Requests without a response.</param>
internal sealed record ConnectionSnapshot(EndPoint Remote, bool IsSecure, long Received, long Sent, int Outstanding)
{
    /// <summary>The session; 0 if there is none yet, in which case the properties below are not set.</summary>
    public long SessionId { get; init; }

    public string? ClientName { get; init; }

    public int SessionTimeout { get; init; }

    /// <summary>Null before the first request.</summary>
    public OperationCode? LastOperation { get; init; }

    /// <summary>When the connection was accepted, as Unix time.</summary>
    public long Established { get; init; }

    /// <summary>-1 before the first request.</summary>
    public int LastXid { get; init; }

    /// <summary>The zxid of the last response; -1 before the first one.</summary>
    public long LastZxid { get; init; }

    /// <summary>When the last response was written, on the monotonic clock.</summary>
    public long LastAnswered { get; init; }

    public long LastLatency { get; init; }

    public long MinLatency { get; init; }

    public long AverageLatency { get; init; }

    public long MaxLatency { get; init; }

    /// <summary>ZooKeeper's interest in the socket: 1 for the next request, 0 for none.</summary>
    public int InterestOperations => SessionId == 0 ? 0 : 1;

    /// <summary>ZooKeeper's abbreviation of <see cref="LastOperation"/>; <c>NA</c> for none.</summary>
    public string LastOperationName => (int?)LastOperation switch
    {
        -11 => "CLOS",
        -10 => "SESS",
        1 or 15 or 19 or 21 => "CREA",
        2 => "DELE",
        3 => "EXIS",
        4 => "GETD",
        5 => "SETD",
        6 => "GETA",
        7 => "SETA",
        8 or 12 => "GETC",
        9 => "SYNC",
        11 => "PING",
        13 => "CHEC",
        14 => "MULT",
        16 => "RECO",
        17 => "CHKW",
        18 => "REMW",
        22 => "MLTR",
        100 => "AUTH",
        101 => "SETW",
        102 => "SASL",
        103 => "GETE",
        104 => "GETACN",
        105 => "STW2",
        106 => "ADDW",
        107 => "HOMI",
        _ => "NA",
    };

    /// <summary>The line of <c>stat</c>.</summary>
    public string ToShortLine() => $" /{Remote}{Packets})\n";

    /// <summary>The line of <c>cons</c>.</summary>
    public string ToLine()
    {
        if (SessionId == 0)
            return ToShortLine();
        string lastXid = LastXid < 0 ? "" : $",lcxid=0x{LastXid:x}";
        // After the parenthesis, because parsers of ZooKeeper's format expect exactly its fields before it.
        string name = ClientName is null ? "" : $" name={ClientName}";
        return $" /{Remote}{Packets},sid=0x{SessionId:x},lop={LastOperationName},est={Established},to={SessionTimeout}{lastXid}"
            + $",lzxid=0x{LastZxid:x},lresp={LastAnswered},llat={LastLatency},minlat={MinLatency},avglat={AverageLatency}"
            + $",maxlat={MaxLatency}){name}\n";
    }

    private string Packets => $"[{InterestOperations}](queued={Outstanding},recved={Received},sent={Sent}";
}
