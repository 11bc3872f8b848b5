using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Coordination.Testing.RawProtocol;
using ProtocolViolationException = Coordination.Testing.RawProtocol.ProtocolViolationException;

namespace Coordination.Testing.Following;

/// <summary>One client per server that changes the children of a znode in all ways. If it loses its connection, it continues at the
/// next server with a new session.</summary>
public sealed class TreeWriters : IAsyncDisposable
{
    private const int Shared = 10;
    private const int MaxInFlight = 4;
    private const int WritesBetweenPauses = 4;
    private const string EphemeralPrefix = "e-";

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    private readonly IReadOnlyList<IPEndPoint> _servers;
    private readonly string _top;
    private readonly ConcurrentDictionary<long, string> _acknowledged = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _writing;

    private TreeWriters(IReadOnlyList<IPEndPoint> servers, string top, long start)
    {
        _servers = servers;
        _top = top;
        Start = start;
        _writing = [.. servers.Select((_, number) => Task.Run(() => WriteAsync(number)))];
    }

    /// <summary>A zxid before the creation of the tree.</summary>
    public long Start { get; }

    /// <summary>The acknowledged writes by zxid.</summary>
    public IReadOnlyDictionary<long, string> Acknowledged => _acknowledged;

    /// <summary>The failure of a client; null if there is none.</summary>
    public Exception? Failure => _writing.Find(static task => task.IsFaulted)?.Exception;

    /// <summary>Creates the root and starts the clients.</summary>
    public static async Task<TreeWriters> StartAsync(IReadOnlyList<IPEndPoint> servers, string top)
    {
        await using var client = await RawZooKeeperClient.ConnectAsync(servers[0]);
        long start = (await client.SyncAsync("/")).Zxid;
        if (!(await client.CreateAsync(top, null)).IsOk)
            throw new InvalidOperationException($"{top} cannot be created");
        for (int i = 0; i < Shared; i++)
            await client.CreateAsync($"{top}/k{i}", null);
        await client.CloseSessionAsync();
        return new TreeWriters(servers, top, start);
    }

    /// <summary>Stops the clients after the responses to their requests, and waits until the sessions that they lost have
    /// expired: the tree does not change afterwards.</summary>
    public async Task StopAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_writing).WaitAsync(3 * s_timeout);
        await using var client = await RawZooKeeperClient.ConnectAsync(_servers[0]);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        await Wait.UntilAsync(async () =>
        {
            await client.SyncAsync("/");
            var names = (await client.GetChildrenAsync(_top)).Value;
            return !names.Any(static name => name.StartsWith(EphemeralPrefix, StringComparison.Ordinal));
        });
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_writing).WaitAsync(3 * s_timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private async Task WriteAsync(int number)
    {
        for (int server = number; !_stopping.IsCancellationRequested; server++)
        {
            try
            {
                await using var client = await RawZooKeeperClient.ConnectAsync(_servers[server % _servers.Count]);
                client.KeepAlive(TimeSpan.FromSeconds(1));
                await WriteAsync(client, number);
            }
            catch (Exception e) when (e is ConnectionLostException or TimeoutException)
            {
                await Task.Delay(s_interval);
            }
        }
    }

    private async Task WriteAsync(RawZooKeeperClient client, int number)
    {
        var inFlight = new Queue<Task>();
        var own = new ConcurrentQueue<string>();
        for (int i = 0; !_stopping.IsCancellationRequested; i++)
        {
            inFlight.Enqueue(WriteOneAsync(client, own, $"{number} wrote {i}"));
            if (inFlight.Count == MaxInFlight)
                await inFlight.Dequeue().WaitAsync(s_timeout);
            if (i % WritesBetweenPauses == 0)
                await Task.Delay(s_interval);
        }
        await Task.WhenAll(inFlight).WaitAsync(s_timeout);
    }

    private async Task WriteOneAsync(RawZooKeeperClient client, ConcurrentQueue<string> own, string text)
    {
        byte[] data = Encoding.UTF8.GetBytes(text);
        switch (Random.Shared.Next(100))
        {
            case < 50:
                Take(await client.SetDataAsync(SharedPath(), data));
                break;
            case < 65:
                var created = await client.CreateAsync($"{_top}/s-", data, CreateMode.PersistentSequential);
                Take(created);
                if (created.IsOk)
                    own.Enqueue(created.Value);
                break;
            case < 80 when own.TryDequeue(out string? path):
                Take(await client.DeleteAsync(path));
                break;
            case < 90:
                Take(await client.MultiAsync(
                    MultiOperation.SetData(SharedPath(), data), MultiOperation.Create($"{_top}/m-", data, CreateMode.PersistentSequential),
                    MultiOperation.SetData(SharedPath(), null)));
                break;
            case < 98:
                Take(await client.SetAclAsync(SharedPath(), AclEntry.OpenUnsafe));
                break;
            default:
                await VisitAsync(data);
                break;
        }
    }

    // Closing this session deletes several znodes in one zxid, which the response does not contain.
    private async Task VisitAsync(byte[] data)
    {
        await using var visitor = await RawZooKeeperClient.ConnectAsync(_servers[Random.Shared.Next(_servers.Count)]);
        for (int i = 0; i < 3; i++)
            Take(await visitor.CreateAsync($"{_top}/{EphemeralPrefix}", data, CreateMode.EphemeralSequential));
        await visitor.CloseSessionAsync();
    }

    private string SharedPath() => $"{_top}/k{Random.Shared.Next(Shared)}";

    private void Take<T>(Reply<T> reply)
    {
        if (reply.IsOk)
            _acknowledged[reply.Zxid] = $"{reply}";
        else if (reply.Error is not (ErrorCode.SystemError or ErrorCode.ConnectionLoss or ErrorCode.SessionExpired))
            throw new ProtocolViolationException($"{reply} to a write that should succeed");
    }
}
