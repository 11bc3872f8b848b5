using System.Collections.Concurrent;
using Coordination.Grains.Messages;

namespace Coordination.Cluster.Tests.Histories.Recording;

/// <summary>The record of one Orleans client. Each write has a mark as its data, by which it is found in the log.</summary>
/// <param name="Name">Begins its marks.</param>
/// <param name="IsOrdered">Whether it uses an OrleansSession, which promises more than direct calls.</param>
internal sealed record GrainHistory(string Name, bool IsOrdered)
{
    public const string Root = "/g";
    public const string KeyParent = "/g/keys";
    public const string Fenced = "/g/fenced";

    /// <summary>The znodes that all clients write and watch.</summary>
    public static string[] Keys { get; } = ["/g/keys/0", "/g/keys/1", "/g/keys/2"];

    /// <summary>In the order of their calls.</summary>
    public List<GrainWrite> Writes { get; } = [];

    public List<GrainRead> Reads { get; } = [];

    /// <summary>The zxid after which its events start.</summary>
    public long Start { get; set; }

    public ConcurrentQueue<ZnodeEvent> Events { get; } = new();

    /// <summary>The last change that it had to receive.</summary>
    public long End { get; set; }
}

/// <param name="Mark">The data.</param>
/// <param name="Paths">The znodes that it sets, with one zxid.</param>
/// <param name="FencingToken">The token of its lock; 0 for none.</param>
internal sealed record GrainWrite(string Mark, string[] Paths, long FencingToken = 0)
{
    /// <summary>Null unless it was acknowledged.</summary>
    public long? Zxid { get; set; }

    public bool IsRejected { get; set; }
}

/// <param name="Path">The znode.</param>
/// <param name="Mark">Its data.</param>
/// <param name="Zxid">The zxid that the response names.</param>
/// <param name="Seen">The highest zxid of the calls that had to take effect before it.</param>
internal sealed record GrainRead(string Path, string Mark, long Zxid, long Seen);
