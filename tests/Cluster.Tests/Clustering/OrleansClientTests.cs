using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Orleans.Runtime;
using CreateMode = Coordination.Protocol.CreateMode;
using ErrorCode = Coordination.Protocol.ErrorCode;
using Permissions = Coordination.Protocol.Permissions;
using RawErrorCode = Coordination.Testing.RawProtocol.ErrorCode;
using WatchEventType = Coordination.Protocol.WatchEventType;

namespace Coordination.Cluster.Tests.Clustering;

/// <summary>Orleans clients that call the grains directly.</summary>
[Collection(SharedClusterCollection.Name)]
[Trait("Length", "long")]
public sealed class OrleansClientTests(SharedCluster shared)
{
    private const int SessionTimeout = 8_000;
    // For sessions that send no heartbeats, and must outlast their test on a slow machine.
    private const int MaxSessionTimeout = 40_000;

    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);

    [Theory]
    [AllModes]
    public async Task Identities_of_an_Orleans_client_are_checked_against_ACLs(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        await using var client = await OrleansClient.ConnectAsync(cluster);
        var ticket = await client.Session(5).OpenAsync(
            new SessionOpening(MaxSessionTimeout, Credentials: [new Credential("digest", "taier:secret"u8.ToArray())]));
        var acl = new Acl(Permissions.All, Assert.Single(ticket.Identities));
        var created = await client.Znode("/private").CreateAsync(new ZnodeCreation([1, 2], Acl: [acl]), ticket);
        Assert.Equal("/private", created.Path);

        Assert.Equal([1, 2], (await client.Znode("/private").GetAsync(ticket)).Data);
        Assert.Equal(created.Stat, await client.Znode("/private").ExistsAsync(ticket));
        Assert.Equal([acl], (await client.Znode("/private").GetAclAsync(ticket)).Acl);
        var rejection = await Assert.ThrowsAsync<ZnodeException>(() => client.Znode("/private").GetAsync());
        Assert.Equal((ErrorCode.NoAuth, "/private"), (rejection.Code, rejection.Path));
        await using var other = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[^1]);
        await other.SyncAsync("/private");
        Assert.Equal(RawErrorCode.NoAuth, (await other.GetDataAsync("/private")).Error);

        Assert.Equal(1, (await client.Znode("/private").SetAsync(null, 0, ticket)).Version);
        rejection = await Assert.ThrowsAsync<ZnodeException>(() => client.Znode("/private").DeleteAsync(0, ticket));
        Assert.Equal(ErrorCode.BadVersion, rejection.Code);
        await client.Znode("/private").SetAclAsync([Acl.Open], 0, ticket);
        Assert.Null((await client.Znode("/private").GetAsync()).Data);
        Assert.Contains("private", (await client.Znode("/").GetChildrenAsync()).Names);
        await client.Znode("/private").DeleteAsync();
        Assert.Null(await client.Znode("/private").ExistsAsync());
    }

    [Theory]
    [AllModes]
    public async Task Session_reads_its_own_writes_through_all_grains(ClusterMode mode)
    {
        const int Jobs = 300;
        var cluster = await shared.OfAsync(mode);
        await using var client = await OrleansClient.ConnectAsync(cluster);
        var session = await GrainSession.OpenAsync(client.Grains, 4, new SessionOpening(MaxSessionTimeout));
        await session.Znode("/jobs").CreateAsync(new ZnodeCreation(null));
        var last = (await session.Znode("/last").CreateAsync(new ZnodeCreation(null))).Stat;
        for (int i = 0; i < Jobs; i++)
        {
            await session.Znode($"/jobs/{i}").CreateAsync(new ZnodeCreation([1]));
            Assert.True(await session.KeepAliveAsync());
            var children = await session.Znode("/jobs").GetChildrenAsync();
            Assert.Equal(i + 1, children.Names.Length);
            Assert.Equal(last, await session.Znode("/last").ExistsAsync());
            last = await session.Znode("/last").SetAsync([2]);
            await session.Znode($"/jobs/{i}").SetAsync([2]);
            Assert.Equal([2], (await new GrainSession(client.Grains, session.Ticket).Znode($"/jobs/{i}").GetAsync()).Data);
        }
        await session.CloseAsync();
    }

    [Theory]
    [AllModes]
    public async Task Znode_can_be_read_once_its_event_arrives(ClusterMode mode)
    {
        const int Jobs = 200;
        var cluster = await shared.OfAsync(mode);
        await using var client = await OrleansClient.ConnectAsync(cluster);
        await using var other = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0]);
        other.KeepAlive(TimeSpan.FromSeconds(1));
        var session = await GrainSession.OpenAsync(client.Grains, 6, new SessionOpening(MaxSessionTimeout));
        await session.Znode("/told").CreateAsync(new ZnodeCreation(null));
        // The events come from one silo, and the reads go to others.
        var reader = new EventReader(session);
        await session.Znode("/told").SubscribeRecursivelyAsync(reader);
        await other.SyncAsync("/told");
        for (int i = 0; i < Jobs; i++)
            Assert.True((await other.CreateAsync($"/told/{i}", [1])).IsOk);
        await Wait.UntilAsync(() => reader.Read == Jobs, s_maxWait, () => $"{reader.Read} of {Jobs} were read");
        Assert.Empty(reader.Missing);
        await session.CloseAsync();
    }

    [Theory]
    [AllModes]
    public async Task Observer_receives_events_and_ephemerals_end_with_their_session(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        await using var client = await OrleansClient.ConnectAsync(cluster);
        await using var other = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0]);
        other.KeepAlive(TimeSpan.FromSeconds(1));
        var recorder = new EventRecorder();
        var observer = client.Grains.CreateObjectReference<IZnodeObserver>(recorder);
        await client.Znode("/node").SubscribeAsync(observer);

        var ticket = await client.Session(2).OpenAsync(new SessionOpening(MaxSessionTimeout));
        var created = await client.Znode("/node").CreateAsync(new ZnodeCreation(null, CreateMode.Ephemeral), ticket);
        Assert.Equal(2, created.Stat.EphemeralOwner);
        await other.SyncAsync("/node");
        await other.SetDataAsync("/node", [7]);
        await client.Session(2).CloseAsync(ticket.AttachZxid);

        await Wait.UntilAsync(() => recorder.Events.Count == 3, s_maxWait, () => $"{recorder.Events.Count} of 3 events came");
        Assert.Equal(
            [WatchEventType.NodeCreated, WatchEventType.NodeDataChanged, WatchEventType.NodeDeleted],
            recorder.Events.Select(one => one.Type));
        Assert.Equal(recorder.Events.OrderBy(one => one.Zxid), recorder.Events);
        Assert.Equal(created.Stat.Czxid, recorder.Events[0].Zxid);
        GC.KeepAlive(recorder);
    }

    [Theory]
    [AllModes]
    public async Task Sequencer_returns_each_number_once(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        await using var client = await OrleansClient.ConnectAsync(cluster);
        var blocks = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => client.Sequencer.TakeAsync("jobs", 10)));
        Assert.Equal(
            Enumerable.Range(0, 200).Select(number => (long)number),
            blocks.OrderBy(block => block.First).SelectMany(block => Enumerable.Range(0, block.Count).Select(i => block.First + i)));
        Assert.Equal(200, (await client.Sequencer.TakeAsync("jobs", 1)).First);
        Assert.True(await client.Sequencer.GetLastZxidAsync() >= blocks.Max(block => block.Zxid));
    }

    [Theory]
    [ClusteredModes]
    public async Task Orleans_session_survives_the_death_of_its_silo(ClusterMode mode)
    {
        await using var membership = await Membership.StartAsync(mode);
        var cluster = membership.Cluster;
        await using var client = await OrleansClient.ConnectAsync(cluster, OrleansClient.UseShortTimeouts);
        var session = client.Session(3);
        var ticket = await session.OpenAsync(new SessionOpening(SessionTimeout));
        await client.Znode("/mine").CreateAsync(new ZnodeCreation([1], CreateMode.Ephemeral), ticket);
        var recorder = new EventRecorder();
        var observer = client.Grains.CreateObjectReference<IZnodeObserver>(recorder);
        await client.Znode("/mine").SubscribeAsync(observer, ticket);

        var host = await client.Grains.GetGrain<IManagementGrain>(0).GetActivationAddress(session);
        int victim = membership.IndexOf(host!);
        await cluster.Silos[victim].KillAsync();

        var survivor = cluster.EndPoints[(victim + 1) % 3];
        await using var other = await RawZooKeeperClient.ConnectAsync(survivor);
        other.KeepAlive(TimeSpan.FromSeconds(1));
        int old = recorder.Events.Count;
        // Longer than two session timeouts.
        var until = DateTime.UtcNow + (2.5 * TimeSpan.FromMilliseconds(SessionTimeout));
        int calls = 0;
        while (DateTime.UtcNow < until || calls == 0)
        {
            if (await OrleansClient.TryAsync(async () => ticket = await OrleansClient.KeepAliveAsync(session, ticket)))
                calls++;
            await other.SyncAsync("/mine");
            Assert.True((await other.ExistsAsync("/mine")).IsOk, $"the ephemeral is gone, {calls} calls after the silo");
            await Task.Delay(200);
        }

        await Wait.UntilAsync(
            () => OrleansClient.TryAsync(() => client.Znode("/mine").SubscribeAsync(observer, ticket)), s_maxWait,
            () => "no silo accepts a subscription");
        await client.Znode("/mine").SetAsync([2], ticket: ticket);
        await Wait.UntilAsync(() => recorder.Events.Count > old, s_maxWait, () => "no event came after the silo's death");
        await client.Session(3).CloseAsync(ticket.AttachZxid);
        await other.SyncAsync("/mine");
        Assert.False((await other.ExistsAsync("/mine")).IsOk);
        GC.KeepAlive(recorder);
    }
}
