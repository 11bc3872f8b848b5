namespace Coordination.Simulation.Tests.Clusters.Checking;

/// <summary>A client's write in the log.</summary>
/// <param name="Zxid">The zxid of the entry.</param>
/// <param name="Cxid">The session's number of the request that was committed.</param>
/// <param name="Number">The number of a write that the client may send again; 0 if it has none.</param>
/// <param name="Response">The expected response, as <see cref="WriteText"/> formats it.</param>
internal sealed record LoggedWrite(long Zxid, int Cxid, long Number, string Response);
