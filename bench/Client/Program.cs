using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Coordination.Client;
using Coordination.Client.Benchmark;

// Usage: SERVERS|orleans:GATEWAYS|grains get|set|lock [SESSIONSx]IN-FLIGHT SECONDS|turns
// Measures the throughput and the CPU time per operation with a fixed number of requests in flight in each session. Sessions are
// spread over the servers, or over the gateways of an Orleans client. With "grains", they use the grains of a silo in this process.
// Load.java is the equivalent with ZooKeeper's client.
// With "turns", for compare.py, each line of the input gives the seconds of a measurement, whose output is that of zkload.
// With SERVERS queue CONSUMERSxELEMENTS SECONDS, it runs the consumers of queues.py.
// With SERVER recipes [NAME], it prints the cost of each recipe at two sizes.
// With SERVER|DATABASE reminders, it prints the cost of reading the reminders of an Orleans application.
const string orleansPrefix = "orleans:";
string operation = args[1];
if (operation == "recipes")
{
    await new RecipeCosts(args[0]).RunAsync(args.ElementAtOrDefault(2) ?? "");
    return;
}
if (operation == "reminders")
{
    await ReminderCosts.RunAsync(args[0]);
    return;
}
int[] shape = [.. args[2].Split('x').Select(static number => int.Parse(number, CultureInfo.InvariantCulture))];
if (operation == "queue")
    await QueueLoad.RunAsync(args[0].Split(','), shape[0], shape[1], ParseSeconds(args[3]));
bool takesTurns = args[3] == "turns";
await using var silo = args[0] == "grains" ? await LocalSilo.StartAsync() : null;
await using var remote = args[0].StartsWith(orleansPrefix, StringComparison.Ordinal)
    ? await RemoteSilos.ConnectAsync(args[0][orleansPrefix.Length..].Split(','))
    : null;
var grains = silo?.Grains ?? remote?.Grains;
string[] servers = args[0].Split(',');
await using var load = await ClientLoad.ConnectAsync(
    Enumerable.Range(0, shape.Length > 1 ? shape[0] : 1)
        .Select(session => new CoordinationClientOptions { ConnectionString = servers[session % servers.Length] }),
    grains, operation, inFlight: shape[^1], recordsLatency: takesTurns);

if (takesTurns)
{
    while (Console.ReadLine() is { } line)
        await TakeTurnAsync(ParseSeconds(line));
}
else
{
    await MeasureAsync(ParseSeconds(args[3]));
}

static TimeSpan ParseSeconds(string text) => TimeSpan.FromSeconds(int.Parse(text, CultureInfo.InvariantCulture));

async Task TakeTurnAsync(TimeSpan duration)
{
    var clock = Stopwatch.StartNew();
    var workers = await load.RunAsync(duration);
    double seconds = clock.Elapsed.TotalSeconds;
    float[] latencies = [.. workers.SelectMany(static worker => worker.LatenciesMs)];
    Array.Sort(latencies);
    long done = latencies.Length;
    Console.WriteLine(JsonSerializer.Serialize(new Dictionary<string, double>
    {
        ["all_ops"] = done,
        ["ops_per_s"] = done / seconds,
        ["p50_ms"] = latencies[done / 2],
        ["p99_ms"] = latencies[done * 99 / 100],
    }));
}

async Task MeasureAsync(TimeSpan duration)
{
    // Excludes JIT compilation from the measurement.
    await load.RunAsync(duration > TimeSpan.FromSeconds(2) ? duration : TimeSpan.FromSeconds(2));
    var cpu = Environment.CpuUsage.TotalTime;
    long allocated = GC.GetTotalAllocatedBytes();
    var clock = Stopwatch.StartNew();
    var workers = await load.RunAsync(duration);
    double seconds = clock.Elapsed.TotalSeconds;
    cpu = Environment.CpuUsage.TotalTime - cpu;
    allocated = GC.GetTotalAllocatedBytes() - allocated;
    long done = workers.Sum(static worker => worker.Count);
    Console.WriteLine(string.Create(
        CultureInfo.InvariantCulture,
        $".NET {operation} {args[2]} in flight{(grains is null ? "" : " through grains")}: {done / seconds:0} op/s, "
        + $"{cpu.TotalMicroseconds / done:0.00} us CPU/op, {allocated / done} B/op"));
}
