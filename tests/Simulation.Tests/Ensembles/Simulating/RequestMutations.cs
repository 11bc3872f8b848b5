using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Server.Forwarding;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>Something that the outcome of a request depends on does not travel with it.</summary>
internal abstract class IncompleteRequests : Mutation
{
    public override byte[] Transmit(byte[] message)
    {
        var sent = ForwardMessage.Decode(message);
        return (sent with { Settings = Change(sent.Settings), Requests = sent.Requests.ConvertAll(Rewrite) }).Encode();
    }

    protected virtual WriteSettings Change(WriteSettings settings) => settings;

    protected virtual Caller Change(Caller caller) => caller;

    protected virtual WriteOperation Change(WriteOperation operation) => operation;

    protected virtual OnceNumber Change(OnceNumber once) => once;

    private ReadOnlyMemory<byte> Rewrite(ReadOnlyMemory<byte> encoded)
    {
        if (encoded.IsEmpty)
            return encoded;
        var sent = new RequestCodec().Read(encoded.Span);
        var received = new Request(Change(sent.Caller), Change(sent.Operation), sent.Cxid) { Once = Change(sent.Once) };
        return ForwardedWrite.Encode([received])[0].Encoded.Memory;
    }

    private sealed class Request(Caller caller, WriteOperation operation, int? cxid) : WriteRequest(caller, operation, cxid)
    {
        public override void Complete(in WriteOutcome outcome) => throw new NotSupportedException();
    }
}

internal sealed class WithoutMemoryLimit : IncompleteRequests
{
    protected override WriteSettings Change(WriteSettings settings) => settings with { HasRoomToGrow = true };
}

internal sealed class WithoutTimeToLiveOption : IncompleteRequests
{
    protected override WriteSettings Change(WriteSettings settings) => settings with { IsTimeToLiveEnabled = true };
}

internal sealed class WithoutIdentities : IncompleteRequests
{
    protected override Caller Change(Caller caller) => caller.SessionId == 0 ? caller : caller with { Identities = [] };
}

internal sealed class WithoutWriteNumber : IncompleteRequests
{
    protected override OnceNumber Change(OnceNumber once) => default;
}

/// <summary>A close ends its session even if that has moved.</summary>
internal sealed class StaleClose : IncompleteRequests
{
    protected override WriteOperation Change(WriteOperation operation) =>
        operation is CloseSessionOperation close ? new CloseSessionOperation(close.SessionId, attachZxid: null) : operation;
}
