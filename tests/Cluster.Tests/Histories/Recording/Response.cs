namespace Coordination.Cluster.Tests.Histories.Recording;

/// <summary>The response to a request.</summary>
/// <param name="Error">The error in the header.</param>
/// <param name="Zxid">The zxid in the header: that of the write, or of the state that was read.</param>
/// <param name="Arrival">The position among all frames of the connection.</param>
internal sealed record Response(ErrorCode Error, long Zxid, long Arrival)
{
    public string? Path { get; init; }

    public byte[]? Data { get; init; }

    public Stat? Stat { get; init; }

    public IReadOnlyList<string>? Children { get; init; }

    public IReadOnlyList<AclEntry>? Acl { get; init; }

    /// <summary>The results of a multi or multiRead.</summary>
    public IReadOnlyList<MultiResult>? Results { get; init; }

    /// <summary>The error in the header, or that of the failed part of a multi; Ok for success.</summary>
    public ErrorCode Outcome => Error != ErrorCode.Ok || FailedPart is not { } failed ? Error : Results![failed].Error;

    /// <summary>The part that made a multi fail. The parts before it were undone, and those after it were not tried.</summary>
    public int? FailedPart
    {
        get
        {
            for (int part = 0; part < (Results?.Count ?? 0); part++)
            {
                if (Results![part].Error is not (ErrorCode.Ok or ErrorCode.RuntimeInconsistency))
                    return part;
            }
            return null;
        }
    }

    /// <summary>Whether the request failed for a reason other than the znodes.</summary>
    public bool IsServiceError => Outcome is ErrorCode.SessionExpired or ErrorCode.SessionMoved or ErrorCode.ConnectionLoss
        or ErrorCode.SystemError or ErrorCode.OperationTimeout;

    public static Response Of<T>(Reply<T> reply) => new(reply.Error, reply.Zxid, reply.Arrival);

    public static Response Of<T>(Reply<T> reply, Func<Response, T, Response> withValue) =>
        reply.IsOk ? withValue(Of(reply), reply.Value) : Of(reply);

    public override string ToString() => $"{Outcome} at 0x{Zxid:x}{(Path is null ? "" : $" {Path}")}";
}
