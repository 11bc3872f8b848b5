using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Clients;

/// <summary>A numbered write with all attempts to send it.</summary>
internal sealed record NumberedWrite(long Number, WriteRequest Request)
{
    public List<Task<Operation>> Attempts { get; } = [];

    /// <summary>Whether a response settled the write. After a service error its outcome is unknown.</summary>
    public bool HasResponse => Responses.Any(response => !response.IsServiceError);

    /// <summary>Whether the write was rejected. Another attempt would be validated again.</summary>
    public bool IsRejected => Responses.Any(response => !response.IsServiceError && response.Outcome != ErrorCode.Ok);

    private IEnumerable<Response> Responses =>
        Attempts.Where(attempt => attempt.IsCompleted).Select(attempt => attempt.Result.Response).OfType<Response>();
}
