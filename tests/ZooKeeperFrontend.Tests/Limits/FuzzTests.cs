using System.Diagnostics;
using System.Net.Sockets;

namespace Coordination.ZooKeeperFrontend.Tests.Limits;

/// <summary>Thousands of mutated frames, next to a well-behaved client.</summary>
/// <remarks>COORDINATION_FUZZ_SEED repeats the frames of a run, but not its timing.</remarks>
[Trait("Length", "long")]
public sealed class FuzzTests(ITestOutputHelper output)
{
    private const int Connections = 4;
    private const int FramesOfConnection = 8000;
    private const long MaxGrowth = 250L << 20;

    private static readonly TimeSpan s_maxLatency = TimeSpan.FromSeconds(30);

    [SiloFact(Timeout = 180_000)]
    public Task Mutated_frames_do_not_affect_other_clients() => Timing.RepeatOnceAsync(async () =>
    {
        var silo = new MeasuredSilo();
        await silo.InitializeAsync();
        try
        {
            await RunAsync(silo);
        }
        finally
        {
            await silo.DisposeAsync();
        }
    });

    private async Task RunAsync(MeasuredSilo silo)
    {
        int seed = int.TryParse(Environment.GetEnvironmentVariable("COORDINATION_FUZZ_SEED"), out int given)
            ? given
            : Random.Shared.Next();
        output.WriteLine($"COORDINATION_FUZZ_SEED={seed}");
        await using var client = await silo.ConnectAsync();
        // The ACL keeps mutated requests from changing this znode.
        await client.AuthenticateAsync("digest", "good:behaviour");
        await client.CreateAsync("/well-behaved", null, acl: AclEntry.CreatorAll);
        await client.CreateAsync("/fuzz", null);
        long before = await silo.ReadMemoryAsync();

        var fuzzing = Task.WhenAll(Enumerable.Range(0, Connections).Select(i => Task.Run(() => FuzzAsync(silo, seed + i))));
        var watching = silo.ReadMaxMemoryAsync(fuzzing);
        var latencies = await BehaveWellAsync(client, fuzzing);
        int connections = (await fuzzing).Sum();
        long most = await watching;
        latencies.Sort();
        output.WriteLine(
            $"{Connections * FramesOfConnection} frames over {connections} connections; {latencies.Count} good rounds, "
            + $"median {latencies[latencies.Count / 2].TotalMilliseconds:0.0} ms, worst "
            + $"{latencies[^1].TotalMilliseconds:0.0} ms; memory {before >> 20} to {most >> 20} MB");
        Assert.True(latencies.Count > 5, $"only {latencies.Count} rounds");
        Assert.True(most - before < MaxGrowth, $"the memory grew from {before >> 20} to {most >> 20} MB");
        Assert.False(silo.Process.HasExited);

        // All accepted writes can be read from the log.
        await silo.Process.KillAsync();
        await silo.Process.StartAgainAsync();
        await using var again = await silo.ReattachAsync(client);
        await again.AuthenticateAsync("digest", "good:behaviour");
        Assert.Equal(latencies.Count, (await again.GetDataAsync("/well-behaved")).Value.Stat.Version);
        await again.CloseSessionAsync();
        Timing.ExpectAtMost(latencies[latencies.Count / 2], TimeSpan.FromSeconds(1));
        Timing.ExpectAtMost(latencies[^1], s_maxLatency);
    }

    private static async Task<List<TimeSpan>> BehaveWellAsync(RawZooKeeperClient client, Task meanwhile)
    {
        var latencies = new List<TimeSpan>();
        while (!meanwhile.IsCompleted)
        {
            byte[] data = BitConverter.GetBytes(latencies.Count);
            var asked = Stopwatch.StartNew();
            var watch = client.GetDataAsync("/well-behaved", watch: true);
            var write = client.SetDataAsync("/well-behaved", data, version: latencies.Count);
            var read = client.GetDataAsync("/well-behaved");
            Assert.True((await watch).IsOk);
            Assert.Equal(latencies.Count + 1, (await write).Value.Version);
            Assert.Equal(data, (await read).Value.Data);
            Assert.Equal(
                WatchEventType.NodeDataChanged, (await client.NextNotificationAsync(RunningSilo.Soon)).Type);
            latencies.Add(asked.Elapsed);
            await Task.Delay(5);
        }

        return latencies;
    }

    // Returns the number of connections.
    private static async Task<int> FuzzAsync(MeasuredSilo silo, int seed)
    {
        var mutator = new FrameMutator(seed);
        int connections = 0;
        for (int sent = 0; sent < FramesOfConnection;)
        {
            connections++;
            using var wire = await silo.OpenWireAsync();
            var reading = wire.ReadToEndAsync();
            try
            {
                await wire.SendAsync(mutator.NextConnect());
                while (sent < FramesOfConnection && !reading.IsCompleted)
                {
                    var frames = Enumerable.Range(0, 20).Select(_ => mutator.NextRequest()).ToArray();
                    sent += frames.Length;
                    await wire.SendAsync(frames);
                    // Gives the silo time for some responses.
                    await Task.WhenAny(reading, Task.Delay(1));
                }

                wire.EndSending();
            }
            catch (SocketException)
            {
                // The silo has closed the connection, as expected.
            }

            await reading;
        }

        return connections;
    }
}
