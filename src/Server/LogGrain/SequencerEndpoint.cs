using Coordination.Engine;
using Coordination.Protocol;

namespace Coordination.Server.LogGrain;

/// <summary>Answers the calls of other silos for the sequencer grain of this silo, by putting their requests into the inbox of
/// the <see cref="WriteSequencer"/>.</summary>
/// <remarks>No call waits for the validation or for the database.</remarks>
internal sealed class SequencerEndpoint(MessageSealer sealer, TermRules rules)
{
    private volatile RequestInbox? _inbox;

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

    /// <returns>The sealed <see cref="GrainReply"/>; null if the caller lacks the secret, or has sent no requests.</returns>
    /// <exception cref="MalformedRecordException">A silo has sent malformed requests.</exception>
    public byte[]? Answer(byte[]? message)
    {
        if (sealer.OpenInPlace(message, out var call) is not { Length: >= MessageSealer.SubjectLength } content)
            return null;
        return call.Kind == MessageKind.Requests ? Accept(call, content) : null;
    }

    /// <summary>Like <see cref="Answer"/>, for a message that the log grain has opened.</summary>
    /// <param name="content">The id of a term, and a <see cref="Forwarding.ForwardMessage"/> unless the call is a probe.</param>
    public byte[] Accept(MessageId call, ReadOnlyMemory<byte> content)
    {
        var term = new Guid(content.Span[..MessageSealer.SubjectLength]);
        var requests = content[MessageSealer.SubjectLength..];
        if (_inbox is not { } inbox || !rules.IsValidIn(term, inbox.Term))
            return new GrainReply(call, ReplyKind.Refused, []).Seal(sealer);
        if (!requests.IsEmpty)
            inbox.Add(requests);
        return new GrainReply(call, ReplyKind.Accepted, []).Seal(sealer);
    }
}
