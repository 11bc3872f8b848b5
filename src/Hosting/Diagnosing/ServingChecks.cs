using Coordination.Hosting.Modes;
using Coordination.Hosting.Monitoring;
using Coordination.Inspection.Diagnosing;
using Coordination.Server.Memory;
using Coordination.Server.Writing;
using Coordination.ZooKeeperFrontend.Serving;
using static Coordination.Hosting.Diagnosing.Amounts;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Finds out whether this silo serves its clients, and whether they keep their sessions.</summary>
internal sealed class ServingChecks(
    SiloHealth health, SiloMode mode, WritePipeline pipeline, MemoryMonitor memory, MemoryLimits limits, SampleHistory history)
    : IChecks
{
    public IEnumerable<Finding> Find(string address)
    {
        var state = health.Read();
        if (state.Mode != ServingMode.ReadWrite)
        {
            yield return Finding.Critical(
                Causes.NotServing, $"{address} {mode.ReadOnlyCause.ForConsole}.",
                state.Mode == ServingMode.ReadOnly ? "It serves only read-only clients." : "It serves no clients.",
                mode.ReadOnlyCause.Remedy);
        }
        else if (state.IsLogUnavailable)
        {
            yield return Finding.Critical(
                Causes.LogUnavailable, $"{address} receives no response from the log, so writes wait.",
                $"Writes in flight: {Count(pipeline.RequestsInFlight)}.",
                "Check the network, and the database or the other servers of the ensemble.");
        }
        if (state.IsDraining)
        {
            yield return Finding.Warning(
                Causes.Draining, $"{address} is draining.", "Its readiness check fails.",
                $"After the maintenance, run coordination drain --end {address}.");
        }
        if (!state.IsLogWritable)
        {
            yield return Finding.Critical(
                Causes.LogNotWritable, $"{address} cannot write the log, so writes fail.", "The last append has failed.",
                "Free space on the disk, unless a file of the data folder was deleted. The silo then continues by itself.");
        }
        if (FindMemory(state, address) is { } finding)
            yield return finding;
        if (Trends.FindExpiryWave(history) is var (expired, of, time))
        {
            yield return Finding.Warning(
                Causes.SessionExpiries, $"Sessions have expired in a wave on {address}.",
                $"{Count(expired)} of its {Count(of)} sessions expired in the {Duration(Trends.WaveLength)} before {Utc(time)}.",
                "Their locks and ephemeral znodes are gone. Check the clients for crashes, long pauses and a broken network. "
                + "The silo's log names the sessions.");
        }
    }

    private Finding? FindMemory(HealthSnapshot state, string address) =>
        !state.HasRoomToGrow
            ? Finding.Critical(
                Causes.Memory, $"{address} uses more memory than --memory-hard-limit, so creates and growing sets fail.",
                DescribeMemory(limits.Hard),
                "Find large subtrees on the page Size or with coordination du and delete them, or raise the limit.")
        : memory.IsAboveSoftLimit
            ? Finding.Warning(
                Causes.Memory, $"{address} uses more memory than --memory-soft-limit.", DescribeMemory(limits.Soft),
                $"Find large subtrees on the page Size or with coordination du. At {Megabytes(limits.Hard)}, creates fail.")
        : null;

    private string DescribeMemory(long limit) =>
        $"{Megabytes(memory.Use)} are in use; the limit is {Megabytes(limit)}. "
        + $"It applies until the use is below {Megabytes(limits.ThresholdAfter(limit))}.";
}
