using Coordination.Server.Checkpoints;
using Coordination.Server.Fairness;
using Coordination.Server.Memory;
using Coordination.Server.Writing;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.FourLetterWords;
using Coordination.ZooKeeperFrontend.Serving;
using static Coordination.Hosting.Monitoring.Metric;

namespace Coordination.Hosting.Monitoring;

/// <summary>The metrics that a silo has in every mode. Those that ZooKeeper has too have its names.</summary>
internal sealed class SiloMetrics(
    ServerMonitor monitor, SiloHealth health, Checkpointer checkpointer, WritePipeline pipeline, ServerStatistics statistics,
    WriteAdmission admission, MemoryBudget memory, MemoryMonitor memoryMonitor, MemoryLimits limits) : IMetricSource
{
    public IEnumerable<Metric> ReadMetrics() => [.. ReadMntr(), .. ReadState(), .. ReadTasks(), .. ReadProcess()];

    private static IEnumerable<Metric> ReadProcess()
    {
        var heap = GC.GetGCMemoryInfo();
        return
        [
            Counter("process_cpu_seconds_total", Environment.CpuUsage.TotalTime.TotalSeconds),
            Gauge("process_resident_memory_bytes", Environment.WorkingSet),
            Gauge("dotnet_gc_heap_size_bytes", GC.GetTotalMemory(forceFullCollection: false)),
            Gauge("dotnet_gc_fragmented_bytes", heap.FragmentedBytes),
            Gauge("dotnet_gc_committed_bytes", heap.TotalCommittedBytes),
            Gauge("dotnet_gc_pause_ratio_percent", heap.PauseTimePercentage),
            .. Enumerable.Range(0, GC.MaxGeneration + 1)
                .Select(static generation => Counter($"dotnet_gc_gen{generation}_collections", GC.CollectionCount(generation))),
            Counter("dotnet_total_allocated_bytes", GC.GetTotalAllocatedBytes()),
        ];
    }

    // Replaces characters that would need escapes, which not all parsers support.
    private static string Label(string cause) => cause.Replace('"', '\'').Replace('\\', '/');

    private IEnumerable<Metric> ReadMntr()
    {
        foreach (var (name, value) in monitor.Values().Where(static one => one.Value is not string))
            yield return Of(name, ServerMonitor.IsCounter(name) ? "counter" : "gauge", ServerMonitor.TextOf(value));
        foreach (var summary in monitor.RequestTimes)
        {
            var samples = new List<(string, object)>();
            foreach (var (sample, value) in summary.Samples())
                samples.Add((sample, ServerMonitor.TextOf(value)));
            yield return new Metric(summary.Name, "summary", samples);
        }
    }

    private IEnumerable<Metric> ReadState()
    {
        var state = health.Read();
        return
        [
            Gauge("serving_clients", state.Mode == ServingMode.ReadWrite),
            Gauge("memory_hard_limit_exceeded", !state.HasRoomToGrow),
            Gauge("memory_use_bytes", memoryMonitor.Use),
            Gauge("memory_state_bytes", memoryMonitor.StateBytes),
            Gauge("memory_soft_limit_bytes", limits.Soft),
            Gauge("memory_hard_limit_bytes", limits.Hard),
            Gauge("log_writable", state.IsLogWritable),
            Gauge("write_batches_waiting", pipeline.Batches.Count),
            Gauge("connections_not_read", statistics.ConnectionsNotRead),
            Gauge("checkpoint_lag_rows", checkpointer.Lag),
            Gauge("write_window_bytes", admission.WindowSize),
            Gauge("writers_waiting", admission.WaitingWrites),
            Gauge("connection_memory_bytes", memory.Used),
            Gauge("connection_overhead_bytes", memory.Overhead + memory.Backups.Bytes),
            Gauge("connection_memory_limit_bytes", memory.Limit),
            Counter("connection_memory_disconnects_total", memory.Disconnects),
        ];
    }

    private IEnumerable<Metric> ReadTasks()
    {
        var all = health.ReadConditions()
            .Select(static task => (Label: $"task=\"{task.Name}\"", Cause: task.Problem, Task: task)).ToList();
        return
        [
            Labelled(
                "background_task_failing_seconds", "gauge",
                all.Select(static one => (one.Label, (object)one.Task.FailingFor.TotalSeconds))),
            Labelled("background_task_failures", "counter", all.Select(static one => (one.Label, (object)one.Task.Failures))),
            Labelled(
                "background_task_failure_info", "gauge",
                all.Where(static one => one.Cause is not null)
                    .Select(static one => ($"{one.Label},cause=\"{Label(one.Cause!)}\"", (object)1))),
        ];
    }
}
