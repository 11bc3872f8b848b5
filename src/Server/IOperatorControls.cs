using Coordination.Protocol;

namespace Coordination.Server;

/// <summary>Reports the busiest clients and paths of all silos.</summary>
internal interface ITopControl
{
    /// <summary>Answers <see cref="OperationCode.Top"/>.</summary>
    Task<(ErrorCode Error, byte[] Response)> AnswerAsync(byte[] request, ControlCaller caller, CancellationToken cancellationToken);
}

/// <summary>Ends the sessions of other clients for administrators.</summary>
internal interface ISessionControl
{
    /// <summary>Answers <see cref="OperationCode.EndSession"/>.</summary>
    Task<(ErrorCode Error, byte[] Response)> AnswerAsync(byte[] request, ControlCaller caller, CancellationToken cancellationToken);
}
