using Coordination.Protocol;

namespace Coordination.Server.LogGrain;

/// <summary>Delivers a message to the <see cref="LogGrainEndpoint"/> or the <see cref="SequencerEndpoint"/> of a silo.</summary>
/// <remarks>A call can fail with any exception, get lost, arrive twice, or overtake others.</remarks>
internal delegate Task<byte[]?> GrainCall(byte[] message);

/// <summary>Seals the calls of the <see cref="RequestSender"/> and the <see cref="RowPoller"/>, and opens their replies.</summary>
internal sealed class GrainCaller(GrainCall call, MessageSealer sealer, TimeProvider time)
{
    private static readonly TimeSpan _callTimeout = RowFeeds.MaxWait + TimeSpan.FromSeconds(2);

    private volatile string _lastFailure = "no call has been answered yet";

    /// <summary>Why the last failed call has failed.</summary>
    public string LastFailure => _lastFailure;

    /// <param name="subject">The start of the content: the term of requests, or the silo that a poll is for.</param>
    /// <returns>The default value if the call has failed, or its reply is not authentic.</returns>
    public async Task<(GrainReply? Reply, Guid Sender)> CallAsync(
        MessageKind kind, Guid subject, byte[] rest, CancellationToken cancellationToken)
    {
        try
        {
            byte[] message = Seal(kind, subject, rest, out var sent);
            byte[]? response = await call(message).WaitAsync(_callTimeout, time, cancellationToken);
            if (response is null)
                return Fail("the grain's silo has --forward-writes false, or the key of another database");
            if (sealer.OpenInPlace(response, out var id) is not { } opened)
                return Fail("its reply is not authentic");
            var reply = id.Kind == MessageKind.Reply ? GrainReply.Decode(opened) : null;
            return reply is not null && reply.Call == sent ? (reply, id.Sender) : Fail("its reply belongs to another call");
        }
        catch (TimeoutException)
        {
            return Fail($"it has not answered within {_callTimeout.TotalSeconds:0.#} s");
        }
        catch (Exception e)
        {
            // Whatever the cause is, the silo then takes turns with the others.
            return Fail($"{e.GetType().Name}: {LogText.Of(e.Message)}");
        }
    }

    private byte[] Seal(MessageKind kind, Guid subject, byte[] rest, out MessageId id)
    {
        using var content = new JuteBuffer(MessageSealer.SubjectLength + rest.Length);
        subject.TryWriteBytes(content.Append(MessageSealer.SubjectLength));
        rest.CopyTo(content.Append(rest.Length));
        return sealer.Seal(kind, content.WrittenSpan, out id);
    }

    private (GrainReply? Reply, Guid Sender) Fail(string cause)
    {
        _lastFailure = cause;
        return default;
    }
}
