using Coordination.Engine.Requests;

namespace Coordination.Grains.GatewayPort;

/// <summary>Applies the limits and blocks of operators to direct calls of the grains.</summary>
internal interface ICallRestrictions
{
    /// <exception cref="ZnodeException">NOAUTH: the client is blocked.</exception>
    void ThrowIfBlocked(Caller caller, string path);

    /// <summary>Counts a request, and waits until the client's limit allows it.</summary>
    /// <exception cref="ZnodeException">The client is blocked, or too many of its calls wait.</exception>
    ValueTask AdmitAsync(Caller caller, string path);
}
