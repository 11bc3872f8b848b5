namespace Coordination.WebConsole.Servers;

/// <summary>The recent figures of all silos that respond.</summary>
/// <param name="IntervalSeconds">The time between two samples.</param>
/// <param name="Servers">The silos.</param>
public sealed record FigureReport(int IntervalSeconds, IReadOnlyList<ServerFigures> Servers);

/// <summary>The figures of one silo. Each list has one value for each time. Durations are in milliseconds, and null if nothing was
/// measured in the interval.</summary>
/// <param name="Address">The address for clients.</param>
/// <param name="Times">The ends of the intervals, in milliseconds since 1970.</param>
/// <param name="Requests">Requests per second.</param>
/// <param name="Commits">Commits per second.</param>
/// <param name="ReadP50">The median latency of reads.</param>
/// <param name="ReadP99">The latency that 99 % of the reads do not exceed.</param>
/// <param name="WriteP50">The median latency of writes.</param>
/// <param name="WriteP99">The latency that 99 % of the writes do not exceed.</param>
/// <param name="WriteQueue">How long the first write of a batch waits for earlier batches or for a leader, on average.</param>
/// <param name="WriteFlush">The part of a commit that the disk or the database takes.</param>
/// <param name="WriteReplication">The rest of a commit: the network, and the other servers of an ensemble.</param>
/// <param name="QueueLength">The writes without a response.</param>
/// <param name="Connections">The connections of clients.</param>
/// <param name="MemoryBytes">The resident memory of the process.</param>
public sealed record ServerFigures(
    string Address, long[] Times, double?[] Requests, double?[] Commits, double?[] ReadP50, double?[] ReadP99, double?[] WriteP50,
    double?[] WriteP99, double?[] WriteQueue, double?[] WriteFlush, double?[] WriteReplication, int[] QueueLength,
    int[] Connections, long[] MemoryBytes);
