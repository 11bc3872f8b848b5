using System.Globalization;
using System.Net.Sockets;
using static System.FormattableString;

namespace Coordination.Client.Benchmark;

/// <summary>Prints the cost of each recipe at a small size, and at ten times that size. The server must have no other
/// clients.</summary>
internal sealed class RecipeCosts(string server)
{
    private const int Factor = 10;
    private const int MinOperations = 200;

    /// <param name="filter">A part of the names of the rows to run; empty for all.</param>
    public async Task RunAsync(string filter)
    {
        Console.WriteLine("| operation | size | requests | CPU, us | growth of requests | growth of CPU |");
        Console.WriteLine("|---|---|---|---|---|---|");
        foreach (var row in RecipeLoads.All.Where(row => row.Name.Contains(filter, StringComparison.Ordinal)))
        {
            // Excludes JIT compilation from the measurement.
            await MeasureAsync(row, row.Size);
            var small = await MeasureAsync(row, row.Size);
            var large = await MeasureAsync(row, row.Size * Factor);
            Console.WriteLine(Invariant($"| {row.Name} | {row.Size}, {row.Size * Factor} {row.Unit} ")
                + Invariant($"| {small.Requests:0.0#}, {large.Requests:0.0#} | {small.Cpu:0}, {large.Cpu:0} ")
                + Invariant($"| {large.Requests / small.Requests:0.0} | {large.Cpu / small.Cpu:0.0} |"));
        }
    }

    private async Task<(double Requests, double Cpu)> MeasureAsync(RecipeLoad row, int size)
    {
        var scene = new RecipeScene(server, size);
        await using var disposal = scene;
        var round = await row.PrepareAsync(scene);
        await SettleAsync();
        long requests = await ReadRequestsAsync();
        var cpu = Environment.CpuUsage.TotalTime;
        int operations = 0;
        for (int rounds = 0; rounds < row.MaxRounds && operations < MinOperations; rounds++)
            operations += await round();
        cpu = Environment.CpuUsage.TotalTime - cpu;
        int own = 1 + await SettleAsync();
        return ((double)(await ReadRequestsAsync() - requests - own) / operations, cpu.TotalMicroseconds / operations);
    }

    /// <summary>Waits until the recipes send no more requests.</summary>
    /// <returns>The number of its own requests.</returns>
    private async Task<int> SettleAsync()
    {
        int reads = 1;
        for (long before = -2, now = await ReadRequestsAsync(); now > before + 1; reads++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100));
            (before, now) = (now, await ReadRequestsAsync());
        }
        return reads;
    }

    private async Task<long> ReadRequestsAsync()
    {
        int colon = server.LastIndexOf(':');
        using var connection = new TcpClient();
        await connection.ConnectAsync(server[..colon], int.Parse(server[(colon + 1)..], CultureInfo.InvariantCulture));
        await connection.GetStream().WriteAsync("srvr"u8.ToArray());
        using var reader = new StreamReader(connection.GetStream());
        return long.Parse((await reader.ReadToEndAsync()).Split("Received: ")[1].Split('\n')[0], CultureInfo.InvariantCulture);
    }
}
