using Coordination.Protocol;
using Coordination.Storage;

namespace Coordination.Server.Terms;

/// <summary>Answers the calls of other silos for the log grain, while that is activated on this silo.</summary>
/// <remarks>No call waits for the database. The <see cref="TermDriver"/> takes the requests and publishes the rows.</remarks>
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
    public RequestInbox? Inbox
    {
        get => _inbox;
        set => _inbox = value;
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
        // Requests begin with their term. A poll has the incarnation of the silo that it is for, so that a recorded one is
        // worthless at any other. The reply tells a silo that does not know it yet.
        var id = new Guid(content.AsSpan(0, IdLength));
        switch (call.Kind)
        {
            case MessageKind.Requests when _inbox is { } inbox && rules.IsValidIn(id, inbox.Term):
                if (content.Length > IdLength)
                    inbox.Add(content[IdLength..]);
                return Reply(call, isAccepted: true, []);
            case MessageKind.Poll when id == sealer.Silo:
                return await Feeds.PollAsync(call) is { } rows ? Reply(call, isAccepted: true, rows) : null;
            case MessageKind.Requests or MessageKind.Poll:
                return Reply(call, isAccepted: false, []);
            default:
                return null;
        }
    }

    private byte[] Reply(MessageId call, bool isAccepted, IReadOnlyList<LogRow> rows)
    {
        using var buffer = new JuteBuffer(256 + rows.Sum(static row => row.Body.Length + 64));
        new GrainReply(call, isAccepted, rows).Write(buffer);
        return sealer.Seal(MessageKind.Reply, buffer.WrittenSpan, out _);
    }
}
