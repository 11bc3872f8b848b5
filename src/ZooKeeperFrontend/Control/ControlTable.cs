using System.Collections.Frozen;
using System.Net;
using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server;

namespace Coordination.ZooKeeperFrontend.Control;

/// <summary>The operations of operators, with the handlers that this silo's mode has for them.</summary>
internal sealed class ControlTable(IEnumerable<IControlHandler> handlers, Administrators administrators)
{
    private readonly FrozenDictionary<OperationCode, ControlOperation> _operations =
        handlers.SelectMany(static handler => handler.Operations).ToFrozenDictionary(static operation => operation.Code);

    /// <summary>Whether any mode has a handler for an operation. An unknown operation would close the connection.</summary>
    public static bool Contains(OperationCode code) => code is OperationCode.Migrate or OperationCode.Reconfig
        or OperationCode.Ensemble or OperationCode.Balance or OperationCode.Top or OperationCode.EndSession
        or OperationCode.Restrict or OperationCode.Ticket or OperationCode.ConsoleLink;

    public async Task<(ErrorCode Error, byte[] Response)> AnswerAsync(
        OperationCode code, byte[] request, Caller session, EndPoint? remote, CancellationToken cancellationToken)
    {
        if (!_operations.TryGetValue(code, out var operation))
            return (code == OperationCode.Reconfig ? ErrorCode.ReconfigDisabled : ErrorCode.Unimplemented, []);
        var caller = new ControlCaller(session, remote, administrators.Permits(operation.Access, session, remote));
        return await operation.AnswerAsync(request, caller, cancellationToken);
    }
}
