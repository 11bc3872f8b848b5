using System.Collections.Concurrent;
using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Cluster.Tests.Gateways;
using Microsoft.Extensions.Logging;

namespace Coordination.Cluster.Tests.Spreading;

/// <summary>Holds a lock and a lead, waits for work, writes all the time, and follows its writes with a cache, a change stream
/// and a watch. It records everything by which it could notice a move.</summary>
internal sealed class WatchfulApplication : IAsyncDisposable
{
    private const int WritesAtOnce = 3;

    private readonly ApplicationOutput _output = new();
    private readonly ConcurrentQueue<SessionStateChange> _states = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly string _root = $"/application-{Guid.NewGuid():n}";
    private readonly CoordinationClient _client;
    private LockHandle _lock = null!;
    private Leadership _lead = null!;
    private ZnodeCache _cache = null!;
    private Task<QueueItem> _taking = null!;
    private Task _writing = Task.CompletedTask;
    private Task _following = Task.CompletedTask;
    private volatile int _written;
    private volatile int _streamed;
    private volatile bool _wasStale;
    private volatile bool _isDone;

    private WatchfulApplication(CoordinationClientOptions options)
    {
        _client = new CoordinationClient(options with { LoggerFactory = new LoggerFactory([_output]) });
        _ = RecordStatesAsync();
    }

    public CoordinationClient Client => _client;

    public string Output => _output.Text;

    public int Moves => Output.Split('\n').Count(static line => line.Contains("Moved session", StringComparison.Ordinal));

    /// <summary>The states since the first session began.</summary>
    public IEnumerable<SessionState> States => _states.Select(static change => change.State)
        .SkipWhile(static state => state != SessionState.Connected).Skip(1);

    private string Value => $"{_root}/cached/value";

    private DistributedQueue Queue => new(_client, $"{_root}/queue", $"{_root}/claims");

    /// <summary>Connects, and does nothing else until <see cref="StartAsync"/>.</summary>
    /// <param name="options">The options of the client.</param>
    /// <param name="serverId">The silo on which the session must begin; null for any.</param>
    public static async Task<WatchfulApplication> ConnectAsync(CoordinationClientOptions options, int? serverId = null)
    {
        WatchfulApplication? application = null;
        await Wait.UntilAsync(async () =>
        {
            await (application?.DisposeAsync() ?? default);
            application = new WatchfulApplication(options);
            var session = await Wait.ForAsync(application.Client.ConnectedAsync());
            return serverId is null || session.Id >> 56 == serverId;
        });
        return application!;
    }

    /// <param name="pause">The time between its writes.</param>
    /// <param name="writer">Another client that writes instead, and continues during this one's move.</param>
    public async Task StartAsync(TimeSpan pause, ICoordinationClient? writer = null)
    {
        await _client.EnsurePathAsync($"{_root}/cached");
        var created = await _client.CreateAsync(Value, "");
        _lock = await new DistributedLock(_client, $"{_root}/lock").AcquireAsync();
        _lead = await new LeaderLatch(_client, $"{_root}/leader").LeadAsync();
        _cache = await ZnodeCache.StartAsync(_client, $"{_root}/cached", CacheScope.Tree);
        _taking = Queue.TakeAsync(_stopping.Token);
        _following = Task.WhenAll(StreamAsync(created.Stat.Mzxid), PollCacheAsync());
        _writing = WriteAsync(writer ?? _client, pause);
    }

    /// <summary>Stops writing, and checks that nothing has failed, was lost or was in doubt.</summary>
    public async Task ExpectUndisturbedAsync()
    {
        _isDone = true;
        await Wait.ForAsync(_writing);
        await Wait.UntilAsync(() => _streamed >= _written || _following.IsFaulted, () => Output);
        Assert.Null(_following.Exception);
        Assert.Equal(_written, _streamed);
        await Wait.UntilAsync(() => _cache.Znodes[Value].Version == _written, () => Output);
        await Queue.PutAsync("work"u8.ToArray());
        await (await Wait.ForAsync(_taking)).CompleteAsync();
        Assert.True(!States.Any(), Output);
        Assert.True(_lock.IsHeld && _lead.IsHeld, Output);
        Assert.False(_wasStale, Output);
        // The watch of the lock has moved, too.
        await _client.DeleteAsync(_lock.Path);
        await Wait.UntilAsync(() => _lock.LostToken.IsCancellationRequested);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _client.DisposeAsync();
    }

    private async Task RecordStatesAsync()
    {
        await foreach (var change in _client.ReadStatesAsync())
            _states.Enqueue(change);
    }

    // The expected version fails a write if an earlier one was lost, overtaken or applied twice.
    private async Task WriteAsync(ICoordinationClient writer, TimeSpan pause)
    {
        while (!_isDone)
        {
            var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await _client.GetDataAsync(Value, _ => changed.TrySetResult());
            await Task.WhenAll(
                Enumerable.Range(_written, WritesAtOnce).Select(version => writer.SetDataAsync(Value, "", version).AsTask()));
            _written += WritesAtOnce;
            await changed.Task;
            await Task.Delay(pause, _stopping.Token);
        }
    }

    private async Task StreamAsync(long after)
    {
        await foreach (var change in _client.WatchChangesAsync(Value, after, ChangeScope.Znode, _stopping.Token))
        {
            Assert.Equal((ZnodeChangeKind.DataSet, true), (change.Kind, change.IsDataKnown));
            _streamed++;
        }
    }

    private async Task PollCacheAsync()
    {
        while (!_isDone)
        {
            _wasStale |= _cache.IsStale;
            await Task.Delay(10, _stopping.Token);
        }
    }
}
