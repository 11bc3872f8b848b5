using Coordination.Client;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>A client that writes all the time to its ephemeral znode. Each write expects the version of the one before, so it fails
/// if a write is lost or applied twice, or the session ends.</summary>
internal sealed class CountingClient(TestNamespace place, CoordinationClient client) : IAsyncDisposable
{
    private const string Path = "/counter";

    private readonly CancellationTokenSource _stopping = new();
    private Task _writing = Task.CompletedTask;
    private volatile int _version;

    public static async Task<CountingClient> StartAsync(TestNamespace place)
    {
        var counting = new CountingClient(place, await place.ConnectAsync());
        counting._writing = counting.WriteAsync();
        await counting.ExpectProgressAsync();
        return counting;
    }

    public async Task ExpectProgressAsync()
    {
        int before = _version;
        await place.WaitUntilAsync(() => _version > before + 1 || _writing.IsCompleted);
        Assert.False(_writing.IsCompleted, $"{_writing.Exception}{place.Output}");
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await client.DisposeAsync();
        _stopping.Dispose();
    }

    private async Task WriteAsync()
    {
        await client.CreateAsync(Path, new byte[1], CreateOptions.Ephemeral, _stopping.Token);
        for (; ; await Task.Delay(100, _stopping.Token))
            _version = (await client.SetDataAsync(Path, new byte[1], _version, _stopping.Token)).Version;
    }
}
