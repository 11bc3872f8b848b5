using System.Runtime.InteropServices;
using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Storage;

namespace Coordination.Server.Writing;

/// <summary>Validated requests whose entries form one log row.</summary>
internal sealed class PipelineBatch : IDisposable
{
    // Guards the digest, and keeps the writer unchanged while a thread computes that.
    private readonly Lock _digestLock = new();
    private bool _needsDigest;
    private byte[]? _digest;

    public BatchWriter Writer { get; } = new();

    public List<Item> Items { get; } = [];

    /// <summary>When its first request was submitted, as a timestamp for metrics.</summary>
    public long FirstSubmitted { get; set; }

    /// <summary>What it takes of the <see cref="PipelineCapacity"/>, once it is closed.</summary>
    public int Bytes { get; private set; }

    /// <inheritdoc cref="BatchWriter.End"/>
    public void Close(int logLevel)
    {
        Bytes = Writer.Length;
        Writer.End(logLevel);
        lock (_digestLock)
            _needsDigest = true;
    }

    /// <summary>Computes the digest of a closed batch, unless another thread has. Any thread can call it at any time.</summary>
    public void ComputeDigest()
    {
        lock (_digestLock)
        {
            if (_needsDigest)
                _digest = LogChecksum.DigestOf(Writer.Body.Span);
            _needsDigest = false;
        }
    }

    /// <summary>Creates the row of a closed batch that has entries.</summary>
    public LogRow CreateRow(LogTail tail)
    {
        ComputeDigest();
        return tail.NextWithDigest(Writer.FirstZxid, Writer.LastZxid, Writer.Body, _digest);
    }

    public void Clear()
    {
        CancelDigest();
        Writer.Clear();
        Items.Clear();
    }

    public void Dispose()
    {
        CancelDigest();
        Writer.Dispose();
    }

    private void CancelDigest()
    {
        lock (_digestLock)
            _needsDigest = false;
    }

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
