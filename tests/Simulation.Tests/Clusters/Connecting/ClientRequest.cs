using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Engine.Watches;

namespace Coordination.Simulation.Tests.Clusters.Connecting;

/// <summary>A request of a client.</summary>
internal sealed record ClientRequest
{
    /// <summary>The session's number of the request.</summary>
    public required int Cxid { get; init; }

    public required RequestKind Kind { get; init; }

    /// <summary>The path of a read, or the main path of a write.</summary>
    public string Path { get; init; } = string.Empty;

    /// <summary>Whether a read sets a watch.</summary>
    public bool Watches { get; init; }

    /// <summary>The operation of a write.</summary>
    public WriteOperation? Operation { get; init; }

    /// <summary>The number of a write that the client may send again.</summary>
    public OnceNumber Once { get; init; }

    /// <summary>Whether this is a repeated attempt.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>The last zxid that the client had seen when it sent setWatches.</summary>
    public long RelativeZxid { get; init; }

    /// <summary>The watches to restore.</summary>
    public (RestoredWatchKind Kind, string Path)[] Renewals { get; init; } = [];

    /// <summary>The highest zxid that was acknowledged to any client before the request.</summary>
    public long Floor { get; init; }

    public TimeSpan SentAt { get; init; }

    public override string ToString()
    {
        string what = Operation?.GetType().Name ?? Kind.ToString();
        string number = Once.IsGiven ? $" as {Once.Number}{(IsRepeated ? " again" : "")}" : "";
        return FormattableString.Invariant(
            $"{what} {Path}{(Watches ? " (watching)" : "")}{number} #{Cxid} of {SentAt.TotalMilliseconds} ms");
    }
}
