using System.Collections.Concurrent;
using System.Diagnostics;
using Coordination.Client;
using Coordination.Client.Recipes;

namespace Coordination.Cluster.Tests.Drills;

/// <summary>An application that changes its protected znodes under locks, and remembers what was acknowledged.</summary>
internal sealed class DrillLoad : IAsyncDisposable
{
    public const string Root = "/billing";

    private static readonly CreateOptions s_protected =
        new() { Acl = [new Protocol.Acl(Protocol.Permissions.All, new Protocol.Identity("x509", "CN=billing"))] };

    private readonly CancellationTokenSource _stopping = new();
    private readonly ICoordinationClient _client;
    private readonly Task _running;

    private DrillLoad(ICoordinationClient client)
    {
        _client = client;
        _running = Task.WhenAll(Enumerable.Range(0, 4).Select(WriteAsync));
    }

    /// <summary>The zxids of writes, including fencing tokens, and the timestamps of their responses.</summary>
    public ConcurrentQueue<(long Zxid, long Timestamp)> Acknowledged { get; } = new();

    public static async Task<DrillLoad> StartAsync(ICoordinationClient client)
    {
        await client.CreateAsync(Root, "shop"u8.ToArray(), s_protected);
        return new DrillLoad(client);
    }

    /// <summary>Waits for a time, and until further writes have succeeded.</summary>
    public async Task ContinueAsync(TimeSpan time)
    {
        await Task.Delay(time);
        int count = Acknowledged.Count;
        await Wait.UntilAsync(() => Acknowledged.Count > count + 20 || _running.IsCompleted);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _client.DisposeAsync();
        await _running;
    }

    private async Task WriteAsync(int writer)
    {
        var token = _stopping.Token;
        try
        {
            for (int i = 0; ; i++)
            {
                await using var held = await new DistributedLock(_client, $"/locks/{writer}").AcquireAsync(token);
                Acknowledged.Enqueue((held.FencingToken, Stopwatch.GetTimestamp()));
                await _client.CreateAsync($"{Root}/{writer}-{i}", new byte[i % 500], s_protected, token);
                var stat = await _client.SetDataAsync(Root, BitConverter.GetBytes(i), cancellationToken: token);
                Acknowledged.Enqueue((stat.Mzxid, Stopwatch.GetTimestamp()));
                if (i % 3 == 2)
                    await _client.DeleteAsync($"{Root}/{writer}-{i / 3}", cancellationToken: token);
            }
        }
        catch (Exception) when (token.IsCancellationRequested)
        {
            // The service is lost.
        }
    }
}
