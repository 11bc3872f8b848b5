using System.Text;
using Coordination.Engine;
using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.Fairness;

namespace Coordination.Server.Writing;

/// <summary>Writes through the pipeline, for callers that await the result: grains and background tasks.</summary>
internal sealed class SiloWriter(WritePipeline pipeline, GrainAdmission admission, IWriteAudit? audit = null)
{
    /// <inheritdoc cref="WritePipeline.HasRoomToGrow"/>
    public bool HasRoomToGrow => pipeline.HasRoomToGrow;

    /// <param name="caller">The session and identities to write with.</param>
    /// <param name="cancellationToken">Cancels the wait, not the write.</param>
    public Task<WriteReply> WriteAsync(Caller caller, WriteOperation operation, CancellationToken cancellationToken = default) =>
        WriteAsync(new PendingWrite(caller, operation, audit), cancellationToken);

    /// <summary>Writes for the client of a grain, which shares the pipeline with all other clients.</summary>
    /// <inheritdoc cref="GrainAdmission.RunAsync"/>
    public Task<WriteReply> AdmitAndWriteAsync(Caller caller, WriteOperation operation, string key, int length, long overhead = 0)
    {
        // Counters have no ACL and no owner.
        var author = operation is TakeNumbersOperation ? Caller.Service : caller;
        return admission.RunAsync(
            caller, key, length, grant => WriteAsync(new PendingWrite(author, operation, audit) { Grant = grant }, default),
            overhead);
    }

    /// <summary>Writes as the service, unless the write is withdrawn before the leader of an ensemble has received it.</summary>
    public Task<WriteReply> WriteUnlessWithdrawnAsync(WriteOperation operation, CancellationToken withdrawal) =>
        WriteAsync(new PendingWrite(Caller.Service, operation, audit) { Withdrawal = withdrawal }, CancellationToken.None);

    private async Task<WriteReply> WriteAsync(PendingWrite request, CancellationToken cancellationToken)
    {
        await pipeline.WaitForRoomAsync(cancellationToken);
        pipeline.Submit([request]);
        return await request.Reply.WaitAsync(cancellationToken);
    }
}

/// <summary>A write whose result is awaited.</summary>
internal sealed class PendingWrite(Caller caller, WriteOperation operation, IWriteAudit? audit)
    : WriteRequest(caller, operation, cxid: null)
{
    private readonly TaskCompletionSource<WriteReply> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<WriteReply> Reply => _reply.Task;

    public CancellationToken Withdrawal { get; init; }

    public WriteGrant Grant { get; init; }

    public override bool IsWithdrawn => Withdrawal.IsCancellationRequested;

    public override void Complete(in WriteOutcome outcome)
    {
        Grant.Complete(outcome);
        if (!outcome.IsUnknown)
            audit?.Take(Caller, Operation, outcome);
        var result = outcome.Results.IsEmpty ? default : outcome.Results[0];
        _reply.SetResult(new WriteReply(
            outcome.Error, outcome.Zxid, Encoding.UTF8.GetString(result.Path.Span), result.Stat, outcome.FirstNumber,
            outcome.IsUnknown)
        {
            FailedOperation = outcome.FailedOperation,
            Changes = Operation is MultiOperation ? Copy(outcome.Results) : [],
        });
    }

    public override void CompleteLate(in WriteOutcome outcome) => audit?.Take(Caller, Operation, outcome);

    private static (string, Stat)[] Copy(ReadOnlySpan<ChangeResult> results) =>
        Array.ConvertAll(results.ToArray(), static result => (Encoding.UTF8.GetString(result.Path.Span), result.Stat));
}

/// <summary>The result of a write.</summary>
/// <param name="Error">Ok, or why the write was rejected.</param>
/// <param name="Zxid">The zxid of the entry. For a rejected write: the last zxid that the error depends on.</param>
/// <param name="Path">The path of the first changed znode, with the suffix of a sequential one.</param>
/// <param name="Stat">The Stat of that znode right after the change.</param>
/// <param name="FirstNumber">For a block of numbers: the first.</param>
/// <param name="IsUnknown">Whether the write may be applied although it has an error.</param>
internal sealed record WriteReply(ErrorCode Error, long Zxid, string Path, Stat Stat, long FirstNumber, bool IsUnknown = false)
{
    /// <summary>The index of the operation that has failed a multi.</summary>
    public int FailedOperation { get; init; }

    /// <summary>The path and the Stat of each change of a multi. Checks have none.</summary>
    public (string Path, Stat Stat)[] Changes { get; init; } = [];
}

/// <summary>Receives the result of every write of a client.</summary>
internal interface IWriteAudit
{
    /// <summary>Called under the replica's lock when a write is completed or rejected: must return quickly.</summary>
    void Take(Caller caller, WriteOperation operation, in WriteOutcome outcome);
}
