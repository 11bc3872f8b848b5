using Coordination.Engine;
using Coordination.Protocol;

namespace Coordination.Server.LogGrain;

/// <summary>Answers the calls of other silos for the log grain, while that is activated on this silo.</summary>
/// <remarks>No call waits for the database. The <see cref="WriterRole"/> takes the requests and publishes the rows.</remarks>
internal sealed class GrainEndpoint(MessageSealer sealer, TermRules rules, TimeProvider time)
{
    private const int IdLength = 16;

    private volatile RequestInbox? _inbox;
    private int _activations;
    private volatile bool _isLeaving;

    public RowFeeds Feeds { get; } = new(sealer.Silo, time);

    /// <summary>Whether this silo has an activation of the log grain. Another silo can have one, too.</summary>
    public bool IsActive => Volatile.Read(ref _activations) > 0 && !_isLeaving;

    /// <summary>The requests of the term that this silo writes; null if there is none.</summary>
    public RequestInbox? Inbox => _inbox;

    /// <summary>Accepts the requests of a term from now on.</summary>
    public void OpenInbox(RequestInbox inbox)
    {
        Invariant.Check(_inbox is null, "a silo writes two terms");
        _inbox = inbox;
    }

    public void CloseInbox(RequestInbox inbox)
    {
        Invariant.Check(_inbox == inbox, "a silo stops writing a term that it does not write");
        _inbox = null;
    }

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
        if (sealer.Open(message, out var call) is not { Length: >= IdLength } content)
            return null;
        return call.Kind switch
        {
            MessageKind.Requests => AcceptRequests(call, content),
            MessageKind.Poll => await AnswerPollAsync(call, content),
            _ => null,
        };
    }

    // The content is the id of a term, and a ForwardMessage unless the call is a probe.
    private byte[] AcceptRequests(MessageId call, byte[] content)
    {
        var term = new Guid(content.AsSpan(0, IdLength));
        if (_inbox is not { } inbox || !rules.IsValidIn(term, inbox.Term))
            return Seal(new GrainReply(call, ReplyKind.Refused, []));
        if (content.Length > IdLength)
            inbox.Add(content[IdLength..]);
        return Seal(new GrainReply(call, ReplyKind.Accepted, []));
    }

    // The content is the incarnation of the silo that the poll is for, so that a recorded poll is worthless at any other silo. A
    // caller that does not know the incarnation yet learns it from the reply. A flag for early rows can follow.
    private async Task<byte[]?> AnswerPollAsync(MessageId call, byte[] content)
    {
        if (new Guid(content.AsSpan(0, IdLength)) != sealer.Silo)
            return Seal(new GrainReply(call, ReplyKind.Refused, []));
        bool acceptsEarlyRows = content.AsSpan(IdLength) is [RowPoller.EarlyRowsFlag, ..];
        return await Feeds.PollAsync(call, acceptsEarlyRows) is { } reply ? Seal(reply) : null;
    }

    private byte[] Seal(GrainReply reply)
    {
        using var buffer = new JuteBuffer(256 + reply.Rows.Sum(static row => row.Body.Length + 64));
        reply.Write(buffer);
        return sealer.Seal(MessageKind.Reply, buffer.WrittenSpan, out _);
    }
}
