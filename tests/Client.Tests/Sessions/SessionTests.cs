using System.Diagnostics;
using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Sessions;

/// <summary>The lifetime of sessions, and what a client reports about it.</summary>
public sealed class SessionTests(Servers servers) : ClientTest(servers)
{
    private static readonly TimeSpan s_short = TimeSpan.FromSeconds(4);

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Session_survives_connection_loss(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var client = await ConnectAsync(Options(proxy));
        string path = NewPath();
        var session = await client.ConnectedAsync();
        await client.CreateAsync(path, CreateOptions.Ephemeral);
        for (int i = 0; i < 3; i++)
        {
            proxy.Cut();
            Assert.NotNull(await client.ExistsAsync(path));
        }
        Assert.Same(session, client.Session);
        Assert.False(session.Ended.IsCancellationRequested);
        Assert.True(session.IsAlive);
    }

    [Trait("Length", "long")]
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Session_survives_server_restart(ServerKind kind)
    {
        await using var server = await Servers.StartAsync(kind);
        await using var client = await ConnectAsync(Options(server.HostAndPort, TimeSpan.FromSeconds(40)));
        var session = await client.ConnectedAsync();
        await client.CreateAsync("/here", CreateOptions.Ephemeral);
        var closed = ReachAsync(client, SessionState.Disconnected);
        await server.KillAsync();
        await closed;
        var read = client.ExistsAsync("/here");
        await server.StartAgainAsync();
        Assert.Equal(session.Id, (await read)!.Value.EphemeralOwner);
        Assert.Same(session, client.Session);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task New_session_survives_restart_after_data_replacement()
    {
        await using var server = await Servers.StartAsync(ServerKind.Silo);
        await using var client = await ConnectAsync(Options(server.HostAndPort, TimeSpan.FromSeconds(40)));
        for (int i = 0; i < 50; i++)
            await client.CreateAsync($"/earlier-{i}");
        var expired = ReachAsync(client, SessionState.Expired);
        await server.KillAsync();
        Directory.Delete(server.DataDirectory, recursive: true);
        await server.StartAgainAsync();
        // An earlier request would fail with the old session.
        await expired;
        Assert.Null(await client.ExistsAsync("/earlier-0"));
        var session = await client.ConnectedAsync();
        var closed = ReachAsync(client, SessionState.Disconnected);
        await server.KillAsync();
        await closed;
        await server.StartAgainAsync();
        await client.CreateAsync("/later");
        Assert.Same(session, client.Session);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Requests_without_response_are_repeated_or_fail(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var client = await ConnectAsync(Options(proxy));
        await using var other = await ConnectAsync(kind);
        string path = NewPath();
        await client.CreateAsync(path, "before");
        proxy.SilenceAnswers();
        var write = client.SetDataAsync(path, "after");
        var read = client.GetDataAsync(path);
        await Wait.UntilAsync(async () => (await other.GetDataAsync(path)).Version == 1, "the write is applied");
        proxy.Refuse();
        proxy.Restore();
        if (kind == ServerKind.ZooKeeper)
        {
            var loss = await Assert.ThrowsAsync<ConnectionLossException>(async () => await write);
            Assert.Equal(RequestOutcome.Unknown, loss.Outcome);
        }
        else
        {
            Assert.Equal(1, (await write).Version);
        }
        Assert.Equal("after", (await read).Text);
        Assert.Equal(1, (await other.GetDataAsync(path)).Version);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Protected_create_creates_one_znode_when_responses_are_lost(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var client = await ConnectAsync(Options(proxy));
        await using var other = await ConnectAsync(kind);
        string path = NewPath();
        await client.CreateAsync(path);
        proxy.SilenceAnswers();
        // Without an ACL, the call would first wait for a read of the parent's ACL.
        var open = CreateOptions.PersistentSequential with { Acl = [Protocol.Acl.Open] };
        var creating = client.CreateProtectedAsync(path, "run-", "x"u8.ToArray(), open).AsTask();
        await Wait.UntilAsync(async () => (await other.GetChildrenAsync(path)).Names.Count == 1, "the znode is created");
        proxy.Refuse();
        proxy.Restore();
        var created = await creating.WaitAsync(Soon);
        Assert.EndsWith("-run-0000000000", created.Path);
        Assert.Equal([created.Path], (await other.GetChildrenAsync(path)).Names.Select(name => $"{path}/{name}"));
        // If no request has reached the server, the znode is created after the reconnect.
        proxy.Silence();
        creating = client.CreateProtectedAsync(path, "run-", default, CreateOptions.EphemeralSequential).AsTask();
        proxy.Refuse();
        proxy.Restore();
        created = await creating.WaitAsync(Soon);
        Assert.Equal(client.Session!.Id, created.Stat.EphemeralOwner);
        Assert.Equal(2, (await other.GetChildrenAsync(path)).Names.Count);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Write_waits_for_connection(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var client = await ConnectAsync(Options(proxy));
        string path = NewPath();
        proxy.Refuse();
        await ReachAsync(client, SessionState.Disconnected);
        var create = client.CreateAsync(path, "x");
        var set = client.SetDataAsync(path, "y", 0);
        proxy.Restore();
        await create;
        Assert.Equal(1, (await set).Version);
    }

    [Trait("Length", "long")]
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public Task Session_expires_by_client_clock_while_disconnected(ServerKind kind) => Timing.RepeatOnceAsync(async () =>
    {
        long began = MachineWatch.Begin();
        await using var proxy = Network(kind);
        await using var client = await ConnectAsync(Options(proxy, s_short));
        await using var other = await ConnectAsync(kind);
        string path = NewPath();
        var session = await client.ConnectedAsync();
        await client.CreateAsync(path, CreateOptions.Ephemeral);
        var ended = new TaskCompletionSource<TimeSpan>(TaskCreationOptions.RunContinuationsAsynchronously);
        var clock = Stopwatch.StartNew();
        await client.SyncAsync();
        await using var registration = session.Ended.Register(() => ended.TrySetResult(clock.Elapsed));
        proxy.Silence();
        var waiting = client.SetDataAsync(path, "x");
        await ReachAsync(client, SessionState.Disconnected);
        var late = client.CreateAsync(path + "-late", CreateOptions.Ephemeral);
        AssertNotEnded(session, began);
        var after = await ended.Task.WaitAsync(Soon);
        Assert.True(after >= session.Timeout * 0.6, $"the session expired after {after}");
        Assert.Equal(SessionEnd.OwnClock, session.End);
        if (kind == ServerKind.ZooKeeper)
        {
            await Assert.ThrowsAsync<ConnectionLossException>(async () => await waiting);
        }
        else
        {
            var unknown = await Assert.ThrowsAsync<SessionExpiredException>(async () => await waiting);
            Assert.Equal(RequestOutcome.Unknown, unknown.Outcome);
        }
        var notSent = await Assert.ThrowsAsync<SessionExpiredException>(async () => await late);
        Assert.Equal(RequestOutcome.NotSent, notSent.Outcome);
        proxy.Refuse();
        proxy.Restore();
        var next = await client.ConnectedAsync().WaitAsync(Soon);
        Assert.NotEqual(session.Id, next.Id);
        // The client closes the expired session before it opens a new one, even if the server has not expired it.
        Assert.Null(await other.ExistsAsync(path));
        Timing.ExpectAtMost(after, session.Timeout * 2);
    });

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Client_reports_session_ended_by_server(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var client = await ConnectAsync(Options(proxy));
        var session = await client.ConnectedAsync();
        var states = new List<SessionState>();
        client.StateChanged += change =>
        {
            lock (states)
                states.Add(change.State);
        };
        string path = NewPath();
        await client.CreateAsync(path, CreateOptions.Ephemeral);
        var expired = ReachAsync(client, SessionState.Expired);
        await SessionEnder.EndAsync(proxy, session);
        Assert.Equal(SessionEnd.ServerSaidSo, (await expired).End);
        Assert.True(session.Ended.IsCancellationRequested);
        Assert.False(session.IsAlive);
        Assert.Null(await client.ExistsAsync(path));
        Assert.NotEqual(session.Id, client.Session!.Id);
        await Wait.UntilAsync(() =>
        {
            lock (states)
            {
                return states.TakeLast(4).SequenceEqual(
                    [SessionState.Disconnected, SessionState.Expired, SessionState.Connecting, SessionState.Connected]);
            }
        });
    }

    [Trait("Length", "long")]
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public Task Idle_session_is_kept_alive(ServerKind kind) => Timing.RepeatOnceAsync(async () =>
    {
        long began = MachineWatch.Begin();
        await using var client = await ConnectAsync(Options(kind, sessionTimeout: s_short));
        var session = await client.ConnectedAsync();
        var least = session.Timeout;
        var clock = Stopwatch.StartNew();
        while (clock.Elapsed < session.Timeout * 2)
        {
            await Task.Delay(50);
            if (session.Remaining < least)
                least = session.Remaining;
        }
        AssertNotEnded(session, began);
        Assert.Same(session, client.Session);
        Assert.True(least > TimeSpan.Zero, "the remaining time reached zero");
        Assert.True(least < session.Timeout, "the session was renewed continuously");
    });

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Dispose_closes_session(ServerKind kind)
    {
        await using var other = await ConnectAsync(kind);
        var client = await ConnectAsync(kind);
        string path = NewPath();
        await client.CreateAsync(path, CreateOptions.Ephemeral);
        var session = client.Session!;
        var last = client.SetDataAsync(path, "last");
        await client.DisposeAsync();
        Assert.Equal(1, (await last).Version);
        Assert.Null(await other.ExistsAsync(path));
        Assert.Equal(SessionState.Closed, client.State);
        Assert.Equal(SessionEnd.Closed, session.End);
        Assert.True(session.Ended.IsCancellationRequested);
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await client.ExistsAsync(path));
        await client.DisposeAsync();
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Client_connects_to_next_server(ServerKind kind)
    {
        string noServer = $"127.0.0.1:{FreePort.Take()}";
        await using var client = await ConnectAsync(
            Options($"{noServer},{Server(kind).HostAndPort},{noServer}"));
        Assert.NotNull(await client.ExistsAsync("/"));
    }

    [Fact]
    public async Task Waiting_requests_fail_after_timeout_without_server()
    {
        await using var client = new CoordinationClient(Options($"127.0.0.1:{FreePort.Take()}") with
        {
            RequestTimeout = TimeSpan.FromMilliseconds(300),
            MaxWaiting = 2,
        });
        var waiting = client.SetDataAsync("/", "x");
        using var cancellation = new CancellationTokenSource();
        var cancelled = client.ExistsAsync("/", cancellation.Token);
        var tooMany = await Assert.ThrowsAsync<CoordinationException>(async () => await client.ExistsAsync("/"));
        Assert.Equal(Protocol.ErrorCode.ThrottledOperation, tooMany.Code);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await cancelled);
        // The cancelled request has made room for another one.
        var next = client.ExistsAsync("/");
        var loss = await Assert.ThrowsAsync<ConnectionLossException>(async () => await waiting.AsTask().WaitAsync(Soon));
        Assert.Equal(RequestOutcome.NotSent, loss.Outcome);
        await Assert.ThrowsAsync<ConnectionLossException>(async () => await next.AsTask().WaitAsync(Soon));
    }

    [Fact]
    public async Task Dispose_ignores_connection_failure()
    {
        var transport = new FailsWhenCancelled();
        var client = new CoordinationClient(Options("127.0.0.1:1") with { Transport = transport });
        await transport.Asked.WaitAsync(Soon);
        await client.DisposeAsync().AsTask().WaitAsync(Soon);
        Assert.Equal(SessionState.Closed, client.State);
    }

    private static void AssertNotEnded(ClientSession session, long since)
    {
        bool isAlive = session.IsAlive;
        if (!isAlive)
            Timing.ThrowIfStalled(session.Timeout, since);
        Assert.True(isAlive, $"the session has ended: {session.End}");
    }

    private sealed class FailsWhenCancelled : IClientTransport
    {
        private readonly TaskCompletionSource _asked = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Asked => _asked.Task;

        public string Name => "a server that is gone";

        public async Task<ITransportConnection> ConnectAsync(CancellationToken cancellationToken)
        {
            _asked.TrySetResult();
            await Task.Delay(Timeout.Infinite, cancellationToken).ContinueWith(
                _ => { }, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
            throw new IOException("connection refused");
        }
    }
}
