using Coordination.Protocol;

namespace Coordination.Server.LogGrain;

/// <summary>Answers the calls of other silos for the log grain, while that is activated on this silo.</summary>
/// <remarks>No call waits for the database. The <see cref="LogWriter"/> publishes the rows that answer the polls. A silo
/// also sends its requests here while it knows no sequencer grain of this silo, and they reach the same inbox.</remarks>
internal sealed class LogGrainEndpoint(MessageSealer sealer, SequencerEndpoint sequencer, TimeProvider time)
{
    private int _activations;
    private volatile bool _isLeaving;

    public RowFeeds Feeds { get; } = new(sealer.Silo, time);

    /// <summary>Whether this silo has an activation of the log grain. Another silo can have one, too.</summary>
    public bool IsActive => Volatile.Read(ref _activations) > 0 && !_isLeaving;

    // An activation can begin before the previous one has ended, when Orleans restarts.
    public void Activate() => Interlocked.Increment(ref _activations);

    public void Deactivate() => Interlocked.Decrement(ref _activations);

    /// <summary>Ends the term before the silo stops. Orleans holds back the calls of a grain while it deactivates that, so the
    /// other silos would wait for their timeout.</summary>
    public void Leave() => _isLeaving = true;

    /// <returns>The sealed <see cref="GrainReply"/>; null if the caller lacks the secret, or has repeated a poll.</returns>
    /// <exception cref="MalformedRecordException">A silo has sent malformed requests.</exception>
    public async Task<byte[]?> AnswerAsync(byte[]? message)
    {
        if (sealer.OpenInPlace(message, out var call) is not { Length: >= MessageSealer.SubjectLength } content)
            return null;
        return call.Kind switch
        {
            MessageKind.Requests => sequencer.Accept(call, content),
            MessageKind.Poll => await AnswerPollAsync(call, content),
            _ => null,
        };
    }

    // The content is the incarnation of the silo that the poll is for, so that a recorded poll is worthless at any other silo. A
    // caller that does not know the incarnation yet learns it from the reply. A flag for early rows can follow.
    private async Task<byte[]?> AnswerPollAsync(MessageId call, ReadOnlyMemory<byte> content)
    {
        if (new Guid(content.Span[..MessageSealer.SubjectLength]) != sealer.Silo)
            return new GrainReply(call, ReplyKind.Refused, []).Seal(sealer);
        bool acceptsEarlyRows = content.Span[MessageSealer.SubjectLength..] is [RowPoller.EarlyRowsFlag, ..];
        return await Feeds.PollAsync(call, acceptsEarlyRows) is { } reply ? reply.Seal(sealer) : null;
    }
}
