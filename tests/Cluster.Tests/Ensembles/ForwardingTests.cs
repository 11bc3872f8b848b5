using System.Diagnostics;
using Coordination.Cluster.Tests.Disks;
using Coordination.Storage.Backups;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>The silos of an ensemble forward their writes to the leader.</summary>
[Trait("Length", "long")]
public sealed class ForwardingTests
{
    private const int Window = 64;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Clients_of_other_silos_notice_no_end_of_the_leader(bool isKilled)
    {
        var delay = TimeSpan.FromMilliseconds(4);
        await using var ensemble = await EnsembleCluster.StartAsync(
            ClusterOptions.LongTimeouts with { FlushDelay = delay, RoundTrip = delay });
        for (int round = 0; round < ClusterSettings.Kills; round++)
        {
            int leader = await ensemble.FindLeaderAsync();
            await using var first = await ensemble.ConnectAsync((leader + 1) % 3);
            await using var second = await ensemble.ConnectAsync((leader + 2) % 3);
            int[] versions = [0, 0];
            using var ending = new CancellationTokenSource();
            var writing = Task.WhenAll(
                WriteAsync(first, $"/first-{round}", version => versions[0] = version, ending.Token),
                WriteAsync(second, $"/second-{round}", version => versions[1] = version, ending.Token));
            await WaitForWritesAsync();
            await (isKilled ? ensemble.Silos[leader].KillAsync() : ensemble.Silos[leader].TerminateAsync(Wait.Timeout));
            await WaitForWritesAsync();
            await ending.CancelAsync();
            await writing;
            await ensemble.Silos[leader].StartAgainAsync();

            Task WaitForWritesAsync()
            {
                int target = versions.Max() + (3 * Window);
                return Wait.UntilAsync(() => writing.IsCompleted || versions.Min() > target, () => ensemble.Output);
            }
        }
    }

    [Fact]
    public async Task Follower_serves_writes_and_replays_them_before_its_disk_has_them()
    {
        await using var ensemble = new EnsembleCluster(
            ClusterOptions.LongTimeouts with { Arguments = static _ => ["--super-digest", "super:D/InIHSb7yEEbrWz8b9l71RjZJU="] });
        var folders = new FlushedFolders(ensemble);
        await ensemble.StartAllAsync();
        int follower = (await ensemble.FindLeaderAsync() + 1) % 3;
        await using var client = await ensemble.ConnectAsync(follower);
        long before = (await client.CreateAsync("/znode", null)).Zxid;

        folders.Stall(follower);
        for (byte value = 1; value <= 3; value++)
            Assert.Equal(value, (await Wait.ForAsync(client.SetDataAsync("/znode", [value]))).Value.Version);
        Assert.True((await Wait.ForAsync(client.SyncAsync("/"))).IsOk);
        Assert.True((await client.WatchZnodeFromAsync(1, "/znode", before)).IsOk);
        for (byte value = 1; value <= 3; value++)
            Assert.Equal([value], (await Wait.ForAsync(client.Updates.ReadAsync().AsTask())).Data!);
        Assert.True((await client.AuthenticateAsync("digest", "super:test")).IsOk);
        Assert.Equal([3], await Wait.ForAsync(ReadFromBackupAsync(client, "/znode"u8.ToArray())));
        folders.Resume(follower);
    }

    [Fact]
    public async Task Leader_waits_for_a_client_that_has_seen_a_later_commit()
    {
        await using var ensemble = new EnsembleCluster(ClusterOptions.LongTimeouts);
        var folders = new FlushedFolders(ensemble);
        await ensemble.StartAllAsync();
        int leader = await ensemble.FindLeaderAsync();
        int[] followers = [(leader + 1) % 3, (leader + 2) % 3];
        await using var writer = await ensemble.ConnectAsync(leader);
        await using var reader = await ensemble.ConnectAsync(leader);

        // Without confirmations, the leader cannot know whether a follower has committed what it has reported as flushed. It
        // appends the second row when it has flushed and reported the first.
        Array.ForEach(followers, folders.Stall);
        _ = await AwaitIncreaseAsync("zk_proposal_count", () => Task.FromResult(writer.CreateAsync("/first", null)));
        _ = await AwaitIncreaseAsync("zk_proposal_count", () => Task.FromResult(writer.CreateAsync("/second", null)));
        var ahead = new ConnectParameters { LastZxidSeen = (await reader.ExistsAsync("/")).Zxid + 1 };
        await using var moved = await AwaitIncreaseAsync(
            "zk_connection_request_count", () => RawZooKeeperClient.OpenAsync(ensemble.EndPoints[leader], ahead));
        Array.ForEach(followers, folders.Resume);
        await Wait.ForAsync(moved.Handshake);
        Assert.True((await moved.ExistsAsync("/first")).IsOk);

        async Task<T> AwaitIncreaseAsync<T>(string counter, Func<Task<T>> cause)
        {
            string before = (await SiloCommands.MonitorAsync(ensemble.EndPoints[leader]))[counter];
            var result = await cause();
            await Wait.UntilAsync(async () => (await SiloCommands.MonitorAsync(ensemble.EndPoints[leader]))[counter] != before);
            return result;
        }
    }

    [Fact]
    public async Task Write_whose_outcome_stays_unknown_gets_no_response()
    {
        await using var ensemble = new EnsembleCluster(ClusterOptions.LongTimeouts);
        var folders = new FlushedFolders(ensemble);
        await ensemble.StartAllAsync();
        int leader = await ensemble.FindLeaderAsync();
        int[] followers = [(leader + 1) % 3, (leader + 2) % 3];
        await using var client = await ensemble.ConnectAsync(leader);

        // The followers still answer heartbeats, so the leader continues to serve.
        Array.ForEach(followers, folders.Stall);
        await Assert.ThrowsAsync<ConnectionLostException>(() => Wait.ForAsync(client.CreateAsync("/late", null)));
        Array.ForEach(followers, folders.Resume);
        await using var next = await ensemble.ConnectAsync(leader);
        Assert.True((await next.ExistsAsync("/late")).IsOk);
        await ensemble.Silos[followers[0]].ExpectOutputAsync("the disk of this server took");
    }

    [Fact]
    public Task Read_of_a_missing_znode_asks_no_other_server() => Timing.RepeatOnceAsync(async () =>
    {
        var roundTrip = TimeSpan.FromMilliseconds(60);
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts with { RoundTrip = roundTrip });
        await using var client = await ensemble.ConnectAsync((await ensemble.FindLeaderAsync() + 1) % 3);
        var times = new List<TimeSpan>();
        for (int read = 0; read < 21; read++)
        {
            long sent = Stopwatch.GetTimestamp();
            Assert.Equal(ErrorCode.NoNode, (await client.ExistsAsync("/missing")).Error);
            times.Add(Stopwatch.GetElapsedTime(sent));
        }
        Timing.ExpectAtMost(times.Order().ElementAt(times.Count / 2), roundTrip / 2);
    });

    [Fact]
    public async Task Settings_of_the_silo_of_a_client_apply_to_its_writes()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts with
        {
            Arguments = static silo => ["--extended-types-enabled", silo == 0 ? "false" : "true"],
        });
        for (int silo = 0; silo < 3; silo++)
        {
            await using var client = await ensemble.ConnectAsync(silo);
            var reply = await client.CreateTtlAsync($"/ttl-{silo}", null, CreateMode.PersistentWithTtl, 60_000);
            Assert.Equal(silo == 0 ? ErrorCode.Unimplemented : ErrorCode.Ok, reply.Error);
        }
    }

    private static async Task<byte[]> ReadFromBackupAsync(RawZooKeeperClient client, byte[] path)
    {
        using var file = new MemoryStream();
        for (var (chunk, isLast) = (0, false); !isLast; chunk++)
        {
            var reply = await client.SendAsync(
                OperationCode.Backup, $"backup {chunk}", writer => writer.WriteInt(chunk),
                static (ref JuteReader reader) => (Bytes: reader.ReadBuffer(), IsLast: reader.ReadBool()));
            file.Write(reply.Value.Bytes);
            isLast = reply.Value.IsLast;
        }
        file.Position = 0;
        using var backup = await BackupReader.OpenAsync(file, "test", default);
        byte[] data = [];
        while (await backup.ReadAsync(default) is { } rows)
        {
            foreach (var znode in rows.Znodes.Where(znode => znode.Path.Span.SequenceEqual(path)))
                data = znode.Data.GetValueOrDefault().ToArray();
        }
        return data;
    }

    // Each write expects the version of the previous one, so a lost, repeated or reordered write fails. The rejected write before
    // it would succeed if it were executed later.
    internal static async Task WriteAsync(RawZooKeeperClient client, string path, Action<int> written, CancellationToken ending)
    {
        Assert.True((await client.CreateAsync(path, null)).IsOk);
        var open = new Queue<(Task<Reply<Stat>> Early, Task<Reply<Stat>> Set)>();
        int version = 0;
        for (int sent = 0; !ending.IsCancellationRequested || open.Count > 0;)
        {
            for (; !ending.IsCancellationRequested && open.Count < Window; sent++)
                open.Enqueue((client.SetDataAsync(path, [0], sent + 1), client.SetDataAsync(path, [1], sent)));
            if (!open.TryDequeue(out var next))
                break;
            Assert.Equal(ErrorCode.BadVersion, (await next.Early).Error);
            Assert.Equal(++version, (await next.Set).Value.Version);
            written(version);
        }
        Assert.Equal(version, (await client.ExistsAsync(path)).Value.Version);
    }
}
