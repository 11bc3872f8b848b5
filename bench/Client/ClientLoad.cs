using System.Diagnostics;
using Coordination.Client.Recipes;
using Orleans;

namespace Coordination.Client.Benchmark;

/// <summary>Sessions whose workers repeat one operation. An error or a wrong response ends the load with an exception.</summary>
internal sealed class ClientLoad(
    List<(ICoordinationClient Client, OrleansZnode? Typed)> clients, string operation, int inFlight, bool recordsLatency)
    : IAsyncDisposable
{
    private const string Path = "/bench-client";
    private static readonly byte[] s_data = [.. Enumerable.Range(0, 100).Select(static number => (byte)number)];

    public static async Task<ClientLoad> ConnectAsync(
        IEnumerable<CoordinationClientOptions> sessions, IGrainFactory? grains, string operation, int inFlight, bool recordsLatency)
    {
        if (operation is not ("get" or "set" or "lock"))
            throw new ArgumentException($"unknown operation {operation}: use get, set or lock", nameof(operation));
        var clients = new List<(ICoordinationClient, OrleansZnode?)>();
        foreach (var options in sessions)
        {
            var session = grains is null ? null : await OrleansSession.OpenAsync(grains);
            var client = session?.Client ?? await CoordinationClient.ConnectAsync(options);
            clients.Add((client, session?.Znode(Path)));
            await client.EnsurePathAsync(Path);
            await client.SetDataAsync(Path, s_data);
        }
        return new ClientLoad(clients, operation, inFlight, recordsLatency);
    }

    public Task<(long Count, List<float> LatenciesMs)[]> RunAsync(TimeSpan length)
    {
        long end = Stopwatch.GetTimestamp() + (long)(length.TotalSeconds * Stopwatch.Frequency);
        return Task.WhenAll(Enumerable.Range(0, clients.Count * inFlight).Select(worker => RunWorkerAsync(worker, end)));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (client, _) in clients)
            await client.DisposeAsync();
    }

    private async Task<(long Count, List<float> LatenciesMs)> RunWorkerAsync(int worker, long end)
    {
        var (client, typed) = clients[worker / inFlight];
        var mutex = new DistributedLock(client, $"{Path}/lock-{worker}");
        var latencies = new List<float>();
        long count = 0;
        for (long began = Stopwatch.GetTimestamp(); began < end; count++)
        {
            if (operation == "get")
                Verify((typed is null ? (await client.GetDataAsync(Path)).Data : (await typed.GetAsync()).Data).Span
                    .SequenceEqual(s_data));
            else if (operation == "set")
                Verify((typed is null ? await client.SetDataAsync(Path, s_data) : await typed.SetAsync(s_data)).DataLength == 100);
            else
                await (await mutex.AcquireAsync()).DisposeAsync();
            long ended = Stopwatch.GetTimestamp();
            if (recordsLatency)
                latencies.Add((float)Stopwatch.GetElapsedTime(began, ended).TotalMilliseconds);
            began = ended;
        }
        return (count, latencies);
    }

    private void Verify(bool isCorrect)
    {
        if (!isCorrect)
            throw new InvalidDataException($"the response to a {operation} is wrong");
    }
}
