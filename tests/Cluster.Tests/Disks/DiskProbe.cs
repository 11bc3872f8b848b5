using System.Diagnostics;
using System.Net;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>Tries to write while the disk fails, in new sessions if necessary, and remembers what the server
/// acknowledged.</summary>
internal sealed class DiskProbe(IPEndPoint server, TimeSpan sessionTimeout)
{
    private const string Prefix = "/probe-";
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(60);

    private readonly List<ConnectParameters> _sessions = [];
    private readonly List<string> _acknowledged = [];
    private RawZooKeeperClient? _client;
    private int _tried;

    /// <summary>The paths of acknowledged creates.</summary>
    internal IReadOnlyList<string> Acknowledged => _acknowledged;

    internal int Tried => _tried;

    /// <summary>Opens a session before the disk fails, because the server may open none afterwards.</summary>
    internal async Task OpenSessionAsync() => _client = await ConnectAsync(s_connectTimeout);

    /// <summary>Writes for the given time and until the disk has failed.</summary>
    internal async Task TryAsync(TimeSpan duration, Func<bool> hasFailed)
    {
        var tried = Stopwatch.StartNew();
        bool IsFinished() => tried.Elapsed > s_connectTimeout || (tried.Elapsed > duration && hasFailed());
        while (!IsFinished())
        {
            try
            {
                _client ??= await ConnectAsync(s_timeout);
                while (!IsFinished())
                {
                    await TryToCreateAsync(_client);
                    await Task.Delay(5);
                }
            }
            catch (Exception exception) when (exception is ConnectionLostException or TimeoutException)
            {
                await DisconnectAsync();
                await Task.Delay(20);
            }
        }

        await DisconnectAsync();
    }

    /// <summary>Verifies that all acknowledged znodes and sessions exist.</summary>
    internal async Task VerifyAsync()
    {
        foreach (var session in _sessions)
        {
            await using var client = await RawZooKeeperClient.ConnectAsync(server, session);
            await client.CloseSessionAsync();
        }

        await using var reader = await RawZooKeeperClient.ConnectAsync(server);
        foreach (string path in _acknowledged)
            Assert.True((await reader.ExistsAsync(path)).IsOk, $"lost: {path}");
        await reader.CloseSessionAsync();
    }

    private async Task<RawZooKeeperClient> ConnectAsync(TimeSpan timeout)
    {
        var parameters = new ConnectParameters { SessionTimeout = sessionTimeout, ConnectTimeout = timeout };
        var client = await RawZooKeeperClient.ConnectAsync(server, parameters);
        _sessions.Add(parameters with
        {
            SessionId = client.SessionId,
            Password = client.Password,
            ConnectTimeout = s_connectTimeout,
        });
        return client;
    }

    private async Task TryToCreateAsync(RawZooKeeperClient client)
    {
        string path = $"{Prefix}{_tried++}";
        if ((await client.CreateAsync(path, []).WaitAsync(s_timeout)).IsOk)
            _acknowledged.Add(path);
    }

    private async Task DisconnectAsync()
    {
        if (_client is not null)
            await _client.DisposeAsync();
        _client = null;
    }
}
