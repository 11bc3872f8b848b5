using Coordination.Protocol;

namespace Coordination.Simulation.Tests.Clusters.Connecting;

/// <summary>The response to a request.</summary>
/// <param name="Request">The request.</param>
/// <param name="Error">The error; Ok for success.</param>
/// <param name="Zxid">The last zxid that the silo has applied.</param>
/// <param name="Text">The data or children that were read, or the results of a write.</param>
/// <param name="Version">The version of the znode, if one was read.</param>
/// <param name="ReceivedAt">When the silo received the request.</param>
internal sealed record ResponseMessage(
    ClientRequest Request, ErrorCode Error, long Zxid, string Text, int Version, TimeSpan ReceivedAt);
