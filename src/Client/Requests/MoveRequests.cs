using Coordination.Client.Connecting;
using Coordination.Protocol;

namespace Coordination.Client.Requests;

/// <summary>Asks a silo whether the session should move to another one.</summary>
internal sealed class AdviceRequest : PendingRequest<MoveAdvice>
{
    internal override string Name => "balance";

    internal override OperationCode Operation => OperationCode.Balance;

    internal override bool IsConnectionScoped => true;

    internal override bool IsResult(ErrorCode error) => true;

    protected override void WriteBody(JuteBuffer buffer)
    {
        buffer.WriteInt(Spreading.AdviceCommand);
        buffer.WriteInt(0); // the number of sessions
    }

    // A silo of 0.8.0 responds with BADARGUMENTS.
    protected override MoveAdvice Read(ErrorCode error, ref JuteReader body) =>
        error == ErrorCode.Ok ? (MoveAdvice)body.ReadInt() : MoveAdvice.StayForGood;
}

/// <summary>The last request of a connection that the session leaves. Its response follows all other responses, and the events of
/// all changes up to its zxid.</summary>
/// <param name="tryLeave">Called by the reader of the connection before it reads anything else, unless the request was cancelled.
/// </param>
internal sealed class LastRequest(Func<bool> tryLeave) : PendingRequest<bool>
{
    internal override string Name => "exists";

    internal override OperationCode Operation => OperationCode.Exists;

    internal override bool IsConnectionScoped => true;

    protected override void WriteBody(JuteBuffer buffer)
    {
        buffer.WriteString(ExtensionList.Path);
        buffer.WriteBool(false);
    }

    protected override bool Read(ErrorCode error, ref JuteReader body) => tryLeave();
}
