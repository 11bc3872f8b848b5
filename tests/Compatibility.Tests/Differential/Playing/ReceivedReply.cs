using Coordination.Compatibility.Tests.Differential.Comparing;

namespace Coordination.Compatibility.Tests.Differential.Playing;

/// <summary>A reply with its position among all frames of the connection.</summary>
internal sealed record ReceivedReply(long Arrival, ErrorCode Error, Content Content)
{
    /// <summary>The zxid of the change that the request made; null if it made none or the reply does not contain it.</summary>
    public long? WriteZxid { get; init; }

    /// <summary>The results of a multi, each with the operation as its label.</summary>
    public IReadOnlyList<(string Label, ErrorCode Error, Content Content)> Results { get; init; } = [];
}
