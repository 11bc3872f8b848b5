namespace Coordination.Client.Benchmark;

/// <summary>The sessions, the znodes and the background work of one measurement.</summary>
internal sealed class RecipeScene(string server, int size) : IAsyncDisposable
{
    private readonly List<CoordinationClient> _clients = [];
    private readonly List<Task> _loops = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly string _root = $"/bench-{Guid.NewGuid():n}";
    private int _paths;

    public int Size => size;

    public string NewPath() => FormattableString.Invariant($"{_root}/{++_paths}");

    public async Task<CoordinationClient> ConnectAsync()
    {
        // Pings would count as requests.
        var client = await CoordinationClient.ConnectAsync(
            new CoordinationClientOptions { ConnectionString = server, SessionTimeout = TimeSpan.FromMinutes(2) });
        _clients.Add(client);
        return client;
    }

    /// <summary>Creates a znode with as many children as the size.</summary>
    public async Task<string> FillAsync(ICoordinationClient client, string data = "")
    {
        string path = NewPath();
        await client.EnsurePathAsync(path);
        byte[] bytes = System.Text.Encoding.UTF8.GetBytes(data);
        foreach (int[] names in Enumerable.Range(0, size).Chunk(1000))
            await names.Aggregate(client.BeginTransaction(), (all, name) => all.Create($"{path}/n{name}", bytes)).CommitAsync();
        return path;
    }

    /// <summary>Runs a loop until the end of the measurement.</summary>
    public void Start(Func<CancellationToken, Task> loop) => _loops.Add(loop(_stop.Token));

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        try
        {
            await Task.WhenAll(_loops);
        }
        catch (OperationCanceledException)
        {
            // Any other error of a loop ends the benchmark.
        }
        await Task.WhenAll(_clients.Select(static client => client.DisposeAsync().AsTask()));
        await using var cleaner = await CoordinationClient.ConnectAsync(server);
        await cleaner.DeleteTreeAsync(_root);
        _stop.Dispose();
    }
}
