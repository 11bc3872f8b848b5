using System.Globalization;

namespace Coordination.ZooKeeperFrontend.Tests.Limits;

/// <summary>A silo whose memory can be measured.</summary>
public sealed class MeasuredSilo : RunningSilo
{
    private readonly HttpClient _http;

    public MeasuredSilo()
        : this(FreePort.Take())
    {
    }

    private MeasuredSilo(int httpPort)
        : base(new SiloOptions
        {
            NeedsNewProcess = true,
            TickTime = TimeSpan.FromSeconds(2),
            Arguments = ["--http-port", httpPort.ToString(CultureInfo.InvariantCulture), "--max-session-timeout", "180000"],
        }) =>
        _http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort}"), Timeout = Soon };

    // Apache ZooKeeper, which can replace the silo, has no such metric.
    protected override Task StartAsync() =>
        SiloExecutable.StandIn is null ? base.StartAsync() : Task.CompletedTask;

    /// <summary>Reads the memory of the process, in bytes.</summary>
    public async Task<long> ReadMemoryAsync()
    {
        const string Name = "process_resident_memory_bytes ";
        string metrics = await _http.GetStringAsync("/metrics");
        string line = metrics.Split('\n').Single(static line => line.StartsWith(Name, StringComparison.Ordinal));
        return (long)double.Parse(line[Name.Length..], CultureInfo.InvariantCulture);
    }

    /// <summary>Returns the maximum memory of the process until a task completes.</summary>
    public async Task<long> ReadMaxMemoryAsync(Task meanwhile)
    {
        long most = await ReadMemoryAsync();
        while (!meanwhile.IsCompleted)
        {
            await Task.WhenAny(meanwhile, Task.Delay(50));
            most = Math.Max(most, await ReadMemoryAsync());
        }

        return most;
    }
}
