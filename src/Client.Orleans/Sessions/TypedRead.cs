using Coordination.Client.Requests;
using Coordination.Protocol;
using ErrorCode = Coordination.Protocol.ErrorCode;

namespace Coordination.Client.Sessions;

/// <summary>Decodes a response.</summary>
/// <param name="body">Its record; empty for a missing znode.</param>
/// <param name="zxid">The zxid of the state that it shows.</param>
internal delegate T ResponseDecoder<out T>(ref JuteReader body, long zxid);

/// <summary>A read whose result has the exact zxid of its state, from which a watch can continue.</summary>
internal sealed class TypedRead<T>(OperationCode operation, string name, string chroot, string path, ResponseDecoder<T> decode)
    : PathRequest<T>(chroot, path)
{
    internal override string Name => name;

    internal override OperationCode Operation => operation;

    internal override bool IsSafeToResend => true;

    internal override bool IsResult(ErrorCode error) =>
        error == ErrorCode.Ok || (error == ErrorCode.NoNode && operation == OperationCode.Exists);

    protected override void WriteBody(JuteBuffer buffer)
    {
        if (operation == OperationCode.Ticket)
            return;
        base.WriteBody(buffer);
        if (operation != OperationCode.GetAcl)
            buffer.WriteBool(false);
    }

    protected override T Read(ErrorCode error, ref JuteReader body) => decode(ref body, Zxid);
}
