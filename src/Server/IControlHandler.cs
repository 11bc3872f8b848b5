using System.Net;
using Coordination.Engine.Requests;
using Coordination.Protocol;

namespace Coordination.Server;

/// <summary>Answers requests of operators. The frontend finds all that are registered as services.</summary>
internal interface IControlHandler
{
    IEnumerable<ControlOperation> Operations { get; }
}

/// <summary>An operation with its access rule. The handler receives the result of the rule, because it audits a rejection, and
/// may have parts that every client can use.</summary>
internal sealed record ControlOperation(
    OperationCode Code, ControlAccess Access,
    Func<byte[], ControlCaller, CancellationToken, Task<(ErrorCode Error, byte[] Response)>> AnswerAsync);

internal enum ControlAccess
{
    /// <summary>The superuser, and clients that may write /zookeeper/config.</summary>
    Administrator,

    Superuser,

    /// <summary>The clients whose connection is a grain.</summary>
    OrleansClient,
}

/// <summary>The session and the address from which an operator's request came, and the result of its access rule.</summary>
internal readonly record struct ControlCaller(Caller Session, EndPoint? Remote, bool IsPermitted);
