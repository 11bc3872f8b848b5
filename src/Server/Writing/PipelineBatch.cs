using System.Runtime.InteropServices;
using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Engine.Requests;

namespace Coordination.Server.Writing;

/// <summary>Validated requests whose entries form one log row.</summary>
internal sealed class PipelineBatch : IDisposable
{
    public BatchWriter Writer { get; } = new();

    public List<Item> Items { get; } = [];

    /// <summary>When its first request was submitted, as a timestamp for metrics.</summary>
    public long FirstSubmitted { get; set; }

    public void Clear()
    {
        Writer.Clear();
        Items.Clear();
    }

    public void Dispose() => Writer.Dispose();

    public readonly record struct Item(WriteRequest Request, ValidationResult ValidationResult)
    {
        /// <summary>Completes the request. Everything that its result depends on is applied, and the caller holds the replica's
        /// lock for writing.</summary>
        public void Complete(Replica replica, List<ChangeResult> results) => Request.Complete(OutcomeOf(replica, results));

        /// <summary>The outcome is valid until the next entry is applied.</summary>
        public WriteOutcome OutcomeOf(Replica replica, List<ChangeResult> results) => ValidationResult.IsRepeat
            ? OutcomeOfRepeat(replica, results)
            : new WriteOutcome
            {
                Error = ValidationResult.Error,
                Zxid = ValidationResult.Zxid,
                FailedOperation = ValidationResult.FailedOperation,
                Results = CollectionsMarshal.AsSpan(results),
                FirstNumber = ValidationResult.FirstNumber,
            };

        // The first attempt is applied: it was in flight, or earlier, when the repeat was validated.
        private WriteOutcome OutcomeOfRepeat(Replica replica, List<ChangeResult> results)
        {
            var error = replica.State.FindStoredResponse(
                Request.Caller.SessionId, Request.Once.Number, Request.Operation, results);
            return new WriteOutcome
            {
                Error = error,
                // Not the zxid of the first attempt, because the client may have seen a later one since.
                Zxid = replica.LastZxid,
                Results = error == ErrorCode.Ok ? CollectionsMarshal.AsSpan(results) : default,
                IsRepeat = true,
            };
        }
    }
}
