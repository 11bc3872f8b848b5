using System.Collections.Concurrent;
using System.Net;

namespace Coordination.Cluster.Tests.Sharing.Healthy;

/// <summary>A session that behaves like Curator's. After a lost connection it attaches at the next server, sets its watches again,
/// and repeats its requests. It records each lost connection.</summary>
internal sealed class LoadClient(IReadOnlyList<IPEndPoint> servers, int first) : IAsyncDisposable
{
    private const int PathsPerSetWatches = 150;

    private static readonly TimeSpan s_sessionTimeout = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, bool> _dataWatches = new();
    private readonly ConcurrentDictionary<string, bool> _childWatches = new();
    private readonly ConcurrentDictionary<string, bool> _recursiveWatches = new();
    private TaskCompletionSource<RawZooKeeperClient> _connection = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _server = first;
    private volatile bool _isClosing;

    /// <summary>Receives the events in their order.</summary>
    public event Action<Notification>? Notified;

    /// <summary>Why connections were lost.</summary>
    public ConcurrentQueue<string> Losses { get; } = new();

    /// <summary>Fails if the session expires, or the server violates the protocol.</summary>
    public Task Running { get; private set; } = Task.CompletedTask;

    public Task StartAsync()
    {
        Running = Task.Run(RunAsync);
        return CallAsync(static connection => connection.PingAsync());
    }

    /// <summary>Sends a request until it has a response.</summary>
    /// <param name="send">Sends the request.</param>
    /// <param name="allowed">The error that is no failure of the load.</param>
    public async Task<Reply<T>> CallAsync<T>(Func<RawZooKeeperClient, Task<Reply<T>>> send, ErrorCode allowed = ErrorCode.Ok)
    {
        while (true)
        {
            var current = _connection;
            var connection = await current.Task;
            try
            {
                var reply = await send(connection);
                Assert.True(reply.IsOk || reply.Error == allowed, reply.ToString());
                return reply;
            }
            catch (ConnectionLostException) when (!_isClosing)
            {
                await Wait.UntilAsync(() => _connection != current || _isClosing);
            }
        }
    }

    /// <summary>Creates a znode. A repetition finds it.</summary>
    public Task CreateAsync(string path, byte[]? data = null, CreateMode mode = CreateMode.Persistent) =>
        CallAsync(connection => connection.CreateAsync(path, data, mode), ErrorCode.NodeExists);

    public Task SetAsync(string path, byte[] data) => CallAsync(connection => connection.SetDataAsync(path, data));

    public Task DeleteAsync(string path) => CallAsync(connection => connection.DeleteAsync(path), ErrorCode.NoNode);

    public Task<Reply<ZnodeData>> WatchDataAsync(string path)
    {
        _dataWatches[path] = true;
        return CallAsync(connection => connection.GetDataAsync(path, watch: true), ErrorCode.NoNode);
    }

    public Task<Reply<ZnodeChildren>> WatchChildrenAsync(string path)
    {
        _childWatches[path] = true;
        return CallAsync(connection => connection.GetChildren2Async(path, watch: true), ErrorCode.NoNode);
    }

    public Task WatchTreeAsync(string path)
    {
        _recursiveWatches[path] = true;
        return CallAsync(connection => connection.AddWatchAsync(path, AddWatchMode.PersistentRecursive));
    }

    /// <summary>Closes the session.</summary>
    public async ValueTask DisposeAsync()
    {
        _isClosing = true;
        if (_connection.Task.IsCompletedSuccessfully)
        {
            var connection = await _connection.Task;
            await ((Task)connection.CloseSessionAsync())
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            connection.Disconnect();
        }
        await Running;
    }

    private async Task RunAsync()
    {
        try
        {
            RawZooKeeperClient? previous = null;
            while (await ConnectAsync(previous) is { } connection)
            {
                await using (connection)
                    await ServeAsync(connection, previous?.LastZxidSeen);
                previous = connection;
            }
            _connection.TrySetCanceled();
        }
        catch (Exception failure)
        {
            _connection.TrySetException(failure);
            throw;
        }
    }

    private async Task<RawZooKeeperClient?> ConnectAsync(RawZooKeeperClient? previous)
    {
        var parameters = new ConnectParameters
        {
            SessionTimeout = s_sessionTimeout,
            ConnectTimeout = s_sessionTimeout / servers.Count,
            SessionId = previous?.SessionId ?? 0,
            Password = previous?.Password ?? new byte[16],
            LastZxidSeen = previous?.LastZxidSeen ?? 0,
        };
        for (int attempt = 0; !_isClosing; attempt++)
        {
            if (previous is not null || attempt > 0)
            {
                _server = (_server + 1) % servers.Count;
                await Task.Delay(Random.Shared.Next(1000));
            }
            try
            {
                return await RawZooKeeperClient.ConnectAsync(servers[_server], parameters);
            }
            catch (Exception failure) when (failure is ConnectionLostException or TimeoutException && attempt < 60)
            {
                Losses.Enqueue($"cannot connect to server {_server}: {failure.Message}");
            }
        }
        return null;
    }

    private async Task ServeAsync(RawZooKeeperClient connection, long? lastZxid)
    {
        if (lastZxid is { } zxid)
            RestoreWatches(connection, zxid);
        _connection.SetResult(connection);
        if (_isClosing)
            connection.Disconnect();
        var pinging = PingAsync(connection);
        await foreach (var notification in connection.Notifications.ReadAllAsync())
        {
            if (notification.Type != WatchEventType.NodeChildrenChanged)
                _dataWatches.TryRemove(notification.Path, out _);
            if (notification.Type is WatchEventType.NodeChildrenChanged or WatchEventType.NodeDeleted)
                _childWatches.TryRemove(notification.Path, out _);
            Notified?.Invoke(notification);
        }
        _connection = new TaskCompletionSource<RawZooKeeperClient>(TaskCreationOptions.RunContinuationsAsynchronously);
        await pinging;
        if (!_isClosing)
            Losses.Enqueue($"lost server {_server}: {connection.EndReason!.Message}");
    }

    private void RestoreWatches(RawZooKeeperClient connection, long zxid)
    {
        foreach (string[] paths in _dataWatches.Keys.Chunk(PathsPerSetWatches))
            _ = connection.SetWatchesAsync(zxid, paths, [], []);
        foreach (string[] paths in _childWatches.Keys.Chunk(PathsPerSetWatches))
            _ = connection.SetWatchesAsync(zxid, [], [], paths);
        if (!_recursiveWatches.IsEmpty)
            _ = connection.SetWatches2Async(zxid, [], [], [], [], [.. _recursiveWatches.Keys]);
    }

    // ZooKeeper's client gives up a connection on which nothing has arrived for two thirds of the session timeout.
    private static async Task PingAsync(RawZooKeeperClient connection)
    {
        while (await Task.WhenAny(connection.Ended, Task.Delay(s_sessionTimeout / 6)) != connection.Ended)
        {
            _ = connection.PingAsync();
            if (connection.Silence > s_sessionTimeout * 2 / 3)
                connection.Disconnect();
        }
    }
}
