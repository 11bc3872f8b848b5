using System.Collections.Concurrent;
using System.Net;

namespace Coordination.Cluster.Tests.Crashes.Load;

/// <summary>Reads while the writers write, and verifies that versions never decrease.</summary>
internal sealed class Observer(int seed)
{
    private readonly Random _random = new(seed);
    private readonly Dictionary<string, int> _newestVersions = [];
    private RawZooKeeperClient? _client;

    /// <summary>The newest version of each znode that was read.</summary>
    internal IReadOnlyDictionary<string, int> NewestVersions => _newestVersions;

    /// <summary>Errors that a healthy server does not return.</summary>
    internal ConcurrentQueue<string> Errors { get; } = new();

    /// <summary>Ends the current run immediately.</summary>
    internal void Disconnect() => _client?.Disconnect();

    /// <summary>Reads until the connection ends or the token is cancelled.</summary>
    internal async Task RunAsync(IPEndPoint server, IReadOnlyList<string> paths, CancellationToken stopping)
    {
        try
        {
            await using var client = await RawZooKeeperClient.ConnectAsync(server);
            _client = client;
            while (!stopping.IsCancellationRequested)
            {
                string path = paths[_random.Next(paths.Count)];
                var reply = await client.GetDataAsync(path);
                if (!reply.IsOk)
                {
                    Errors.Enqueue(reply.ToString());
                    return;
                }

                int version = reply.Value.Stat.Version;
                int newest = _newestVersions.GetValueOrDefault(path);
                Assert.True(version >= newest, $"{path} went back from version {newest} to {version}");
                _newestVersions[path] = version;
            }

            await client.CloseSessionAsync();
        }
        catch (ConnectionLostException)
        {
            // The server was killed.
        }
    }
}
