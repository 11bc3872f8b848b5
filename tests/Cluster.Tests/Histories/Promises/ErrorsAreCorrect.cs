using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>A write is rejected with the error that ZooKeeper returns at the response's zxid. This state is not older than anything
/// that a client had received before the request.</summary>
internal sealed class ErrorsAreCorrect : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        var seen = new SeenZxids(history);
        var replay = new LogReplay(history.Log);
        // WasRefused does not contain the original error.
        var rejected = history.Operations.Where(operation => operation is
            { IsRejected: true, Response: { IsServiceError: false, Error: not ErrorCode.WasRefused } });
        foreach (var operation in rejected.OrderBy(operation => operation.Response!.Zxid))
        {
            var response = operation.Response!;
            if (!replay.AdvanceTo(response.Zxid))
            {
                yield return $"no entry has that zxid: {operation}";
                continue;
            }
            bool supportsNumbers = history.BeginsWithNumbers || history.Log.SupportsNumbersAt(response.Zxid);
            var (error, failedPart) = operation.Number is null || supportsNumbers
                ? ReferenceValidator.Validate(replay.State, (WriteRequest)operation.Request)
                : (ErrorCode.Unimplemented, response.FailedPart);
            if (error != response.Outcome || failedPart != response.FailedPart)
                yield return $"expected {error}{(failedPart is { } part ? $" for part {part}" : "")}: {operation}";
            if (seen.Before(operation.SentAt) is var before && before > response.Zxid)
                yield return $"another client had received 0x{before:x}: {operation}";
        }
    }
}
