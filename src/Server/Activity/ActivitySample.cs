using System.Net;
using Coordination.Engine;
using Coordination.Engine.Requests;

namespace Coordination.Server.Activity;

/// <summary>What one request or one event adds to the load.</summary>
/// <param name="Requests">0 for an event, and for a response that is counted after its request.</param>
/// <param name="Bytes">The bytes received and sent.</param>
/// <param name="Watches">The watches that were set, and the events that were sent.</param>
/// <param name="Errors">The responses with an error.</param>
internal readonly record struct Usage(int Requests, int Bytes, int Watches, int Errors)
{
    public const int MinCost = 256;

    private const int RareCost = 16 * MinCost;

    /// <summary>Determines how likely a sample is. A few large responses, watches or errors would otherwise be missed among many
    /// small reads.</summary>
    public long Cost => (long)MinCost + Bytes + (RareCost * (Watches + Errors));
}

/// <summary>The znode of a sample.</summary>
/// <param name="Path">The path in UTF-8; null if the request has no valid one.</param>
/// <param name="IsBelow">Whether the sample concerns an unnamed znode below the path.</param>
internal readonly record struct SampledPath(byte[]? Path, bool IsBelow)
{
    public const int MaxLength = 512;

    /// <summary>Copies a path. A longer one than <see cref="MaxLength"/> is replaced with an ancestor.</summary>
    /// <param name="path">Any bytes that a client has sent as a path.</param>
    /// <param name="isSequential">Whether a number completes the last name.</param>
    public static SampledPath Of(ReadOnlySpan<byte> path, bool isSequential = false)
    {
        bool isBelow = isSequential || path.Length > MaxLength;
        if (isBelow && path is [(byte)'/', ..])
            path = ZnodePath.ParentOf(path[..Math.Min(path.Length, MaxLength)]) is { IsEmpty: false } parent ? parent : "/"u8;
        return ZnodePath.IsValid(path) ? new(path.ToArray(), isBelow) : default;
    }

    /// <summary>The path of a write. A multi has that of the operation that failed, or else of its first change.</summary>
    public static SampledPath Of(WriteOperation? operation, int? failed = null) => operation switch
    {
        CreateOperation create => Of(create.Path, create.Flags is 2 or 3 or 6),
        SetDataOperation set => Of(set.Path),
        SetAclOperation set => Of(set.Path),
        DeleteOperation delete => Of(delete.Path),
        DeleteTreeOperation delete => Of(delete.Path),
        CheckOperation check => Of(check.Path),
        MultiOperation { Operations: var parts } => Of(
            parts.ElementAtOrDefault(failed ?? Math.Max(0, Array.FindIndex(parts, static part => part is not CheckOperation)))),
        _ => default,
    };
}

/// <summary>A request or an event that represents others.</summary>
/// <param name="Caller">The session, with its identities and name at that time.</param>
/// <param name="Remote">The connection; null for a call of a grain.</param>
/// <param name="Znode">The znode.</param>
/// <param name="Usage">What the sample itself has used.</param>
/// <param name="Zxid">The last zxid that was applied.</param>
/// <param name="Probability">How likely it was to be kept. It represents the inverse of this many requests.</param>
/// <param name="CountedBytes">From <see cref="SampledCaller.Of"/>.</param>
internal readonly record struct ActivitySample(
    Caller Caller, EndPoint? Remote, SampledPath Znode, Usage Usage, long Zxid, double Probability, int CountedBytes);
