using System.Net;
using System.Threading.Channels;
using Coordination.Testing.Following;

namespace Coordination.Cluster.Tests.Following;

/// <summary>Watches a tree from a zxid, over several connections, sessions and silos.</summary>
/// <param name="silos">The silos.</param>
/// <param name="top">The root of the tree.</param>
/// <param name="from">A zxid before the creation of the tree.</param>
/// <param name="maxUpdatesPerSilo">The maximum number of zxids before it moves to another silo.</param>
internal sealed class TreeFollower(IReadOnlyList<IPEndPoint> silos, string top, long from, int maxUpdatesPerSilo)
{
    private const int Watch = 7;

    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_ping = TimeSpan.FromMilliseconds(300);

    private ConnectParameters _session = new() { ConnectTimeout = TimeSpan.FromSeconds(5) };
    private RawZooKeeperClient? _left;

    internal TreeStory Story { get; } = new(top);

    /// <summary>The number of moves to another silo.</summary>
    internal int Moves { get; private set; }

    /// <summary>Runs until it has received all changes up to a zxid, which is known later.</summary>
    internal async Task RunAsync(Task<long> end)
    {
        for (int silo = Random.Shared.Next(silos.Count); !IsAt(end); silo += Random.Shared.Next(1, silos.Count))
        {
            try
            {
                var client = await RawZooKeeperClient.ConnectAsync(silos[silo % silos.Count], _session);
                await LeaveAsync();
                _left = client;
                _session = _session with { SessionId = client.SessionId, Password = client.Password };
                await FollowAsync(client, end);
                _session = _session with { LastZxidSeen = Math.Max(_session.LastZxidSeen, client.LastZxidSeen) };
                Moves++;
            }
            catch (SessionExpiredException)
            {
                _session = _session with { SessionId = 0, Password = new byte[16] };
            }
            catch (Exception e) when (e is ConnectionLostException or ChannelClosedException or TimeoutException)
            {
                await Task.Delay(20);
            }
        }
        await LeaveAsync();
    }

    private bool IsAt(Task<long> end) => end.IsCompletedSuccessfully && Story.Through >= end.Result;

    // The previous connection stays open until the next silo has accepted the session.
    private async Task LeaveAsync()
    {
        if (_left is { } left)
            await left.DisposeAsync();
        _left = null;
    }

    private async Task FollowAsync(RawZooKeeperClient client, Task<long> end)
    {
        client.KeepAlive(s_ping);
        var begun = await client.WatchTreeFromAsync(Watch, top, Story.Changes == 0 ? from : Story.Through);
        Assert.Equal(ErrorCode.Ok, begun.Error);
        using var timeout = new CancellationTokenSource(2 * s_maxWait);
        var ofZxid = new List<ToldUpdate>();
        for (int left = Random.Shared.Next(maxUpdatesPerSilo); left >= 0 && !IsAt(end);)
        {
            var update = await client.Updates.ReadAsync(timeout.Token);
            Assert.Equal(Watch, update.Watch);
            Assert.NotEqual(ToldUpdateKind.HistoryLost, update.Kind);
            ofZxid.Add(update);
            if (!update.IsLast && update.Kind != ToldUpdateKind.Mark)
                continue;
            Story.Tell(ofZxid);
            ofZxid.Clear();
            // The limit is for one zxid: a follower whose silo is never killed can keep its connection for the whole test.
            timeout.CancelAfter(2 * s_maxWait);
            left--;
        }
    }
}
