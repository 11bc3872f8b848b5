using Coordination.Grains.Messages;
using Coordination.Protocol;

namespace Coordination.Client.Tests.ThroughGrains;

/// <summary>Connections through grains whose calls fail, overtake each other, or arrive twice.</summary>
public sealed class ConnectionTests(Servers servers) : ClientTest(servers)
{
    private readonly Servers _servers = servers;

    [Fact]
    public async Task Chunks_are_reordered_when_calls_overtake()
    {
        int chunks = 0;
        var calls = new UnreliableCalls(_servers.Silo)
        {
            // Long data is sent in several concurrent calls. Every other one is delayed.
            PassChunk = call => Interlocked.Increment(ref chunks) % 2 == 0 ? DelayAsync(call) : call(),
            PassWait = DelayAsync,
        };
        await using var client = await ConnectAsync(calls.Connect(Options(ServerKind.Grains)) with { MaxInFlight = 40 });
        string path = NewPath();
        await client.CreateAsync(path);
        var sets = Enumerable.Range(0, 400)
            .Select(i => client.SetDataAsync(path, new byte[i % 50 == 0 ? 250_000 : 2000 + i], i).AsTask()).ToArray();
        await Task.WhenAll(sets).WaitAsync(Soon * 2);
        for (int i = 0; i < sets.Length; i++)
            Assert.Equal(i + 1, (await sets[i]).Version);
        var reads = Enumerable.Range(0, 400).Select(_ => client.GetDataAsync(path).AsTask()).ToArray();
        foreach (var read in reads)
            Assert.Equal(2399, (await read.WaitAsync(Soon)).Data.Length);
        Assert.True(calls.Overtaken > 0, "no chunk was overtaken");
    }

    [Fact]
    public async Task Duplicate_calls_are_processed_once()
    {
        var calls = new UnreliableCalls(_servers.Silo) { PassChunk = TwiceAsync, PassWait = TwiceAsync };
        await using var client = await ConnectAsync(calls.Connect(Options(ServerKind.Grains)));
        string path = NewPath();
        await client.CreateAsync(path);
        var session = client.Session;
        for (int i = 0; i < 100; i++)
            Assert.Equal($"{path}/s-{i:d10}", (await client.CreateAsync(path + "/s-", CreateOptions.PersistentSequential)).Path);
        Assert.Equal(100, (await client.GetChildrenAsync(path)).Names.Count);
        Assert.Same(session, client.Session);
    }

    [Trait("Length", "long")]
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Failed_call_closes_connection_but_not_session(bool hasComeThrough)
    {
        bool isLost = false;
        var calls = new UnreliableCalls(_servers.Silo);
        await using var client = await ConnectAsync(calls.Connect(Options(ServerKind.Grains)));
        string path = NewPath();
        await client.CreateAsync(path);
        var session = client.Session;
        calls.PassChunk = call => Volatile.Read(ref isLost) ? LoseAsync(call, hasComeThrough) : call();
        calls.PassWait = async call =>
        {
            // The response may also be returned by this call.
            var answer = await call();
            return Volatile.Read(ref isLost) ? throw new TimeoutException("no answer came") : answer;
        };
        int losses = 0;
        client.StateChanged += change => _ = change.State == SessionState.Disconnected ? Interlocked.Increment(ref losses) : 0;
        for (int i = 0; i < 100; i++)
        {
            // Loses all calls until the connection is lost, so that the create is among them.
            bool isToBeLost = i % 7 == 6;
            int before = Volatile.Read(ref losses);
            Volatile.Write(ref isLost, isToBeLost);
            var creating = client.CreateAsync(path + "/s-", CreateOptions.EphemeralSequential).AsTask();
            await Wait.UntilAsync(() => !isToBeLost || Volatile.Read(ref losses) > before, "the connection is lost");
            Assert.False(isToBeLost && creating.IsCompleted, "a create was answered although its call was lost");
            Volatile.Write(ref isLost, false);
            Assert.Equal($"{path}/s-{i:d10}", (await creating.WaitAsync(Soon)).Path);
        }
        Assert.Equal(100, (await client.GetChildrenAsync(path)).Names.Count);
        Assert.Same(session, client.Session);
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Client_reconnects_when_calls_never_return()
    {
        var never = new TaskCompletionSource<ConnectionChunk>();
        int count = 0;
        var calls = new UnreliableCalls(_servers.Silo);
        // The client waits for two thirds of the timeout, and has the last third to reconnect.
        await using var client = await ConnectAsync(
            calls.Connect(Options(ServerKind.Grains, sessionTimeout: TimeSpan.FromSeconds(15))));
        var session = client.Session;
        await client.ExistsAsync("/");
        calls.PassChunk = call => Interlocked.Increment(ref count) == 1 ? never.Task : call();
        var disconnected = ReachAsync(client, SessionState.Disconnected);
        var read = client.GetDataAsync("/");
        await disconnected;
        await read.AsTask().WaitAsync(Soon);
        Assert.Same(session, client.Session);
    }

    [Fact]
    public async Task Rejected_login_arrives_although_the_end_of_the_connection_overtakes_it()
    {
        using var folder = new TemporaryDirectory();
        await File.WriteAllTextAsync(folder.Combine("users"), "billing:secret\n");
        await using var silo = await SiloInProcess.StartAsync(FreePort.Take(), "--sasl-users-file", folder.Combine("users"));
        var calls = new UnreliableCalls(silo)
        {
            PassChunk = static async call =>
            {
                var response = await call();
                await Task.Delay(Wait.Short * 4);
                return response;
            },
        };
        var options = calls.Connect(Options("/")) with { Sasl = new("billing", "wrong") };
        await Assert.ThrowsAsync<AuthenticationFailedException>(() => ConnectAsync(options));
    }

    [Fact]
    public async Task Connection_has_no_ip_identity()
    {
        await using var client = await ConnectAsync(ServerKind.Grains);
        Assert.DoesNotContain(await client.WhoAmIAsync(), static identity => identity.Scheme == "ip");
        string path = NewPath();
        var acl = new Acl(Permissions.All, new Identity("ip", "127.0.0.1"));
        await client.CreateAsync(path, "x", new CreateOptions { Acl = [acl] });
        await Assert.ThrowsAsync<AccessDeniedException>(async () => await client.GetDataAsync(path));
        await using var near = await ConnectAsync(Options(HostAndPort(ServerKind.Grains)));
        Assert.Equal("x", (await near.GetDataAsync(path)).Text);
    }

    [Fact]
    public async Task Large_data_is_written_and_read()
    {
        await using var client = await ConnectAsync(ServerKind.Grains);
        string path = NewPath();
        byte[] data = new byte[1_000_000];
        Random.Shared.NextBytes(data);
        await client.CreateAsync(path);
        var sets = Enumerable.Range(0, 8).Select(_ => client.SetDataAsync(path, data).AsTask()).ToArray();
        var reads = Enumerable.Range(0, 8).Select(_ => client.GetDataAsync(path).AsTask()).ToArray();
        await Task.WhenAll(sets).WaitAsync(Soon);
        foreach (var read in reads)
            Assert.True((await read.WaitAsync(Soon)).Data.Span.SequenceEqual(data));
    }

    [Fact]
    public async Task Stopping_silo_answers_accepted_requests()
    {
        await using var silo = await SiloInProcess.StartAsync(FreePort.Take());
        await using var client = await ConnectAsync(Options("/").UseOrleans(silo.Grains) with { CloseTimeout = TimeSpan.FromSeconds(1) });
        var disconnected = ReachAsync(client, SessionState.Disconnected);
        var sets = Enumerable.Range(0, 100).Select(_ => client.SetDataAsync("/", new byte[10]).AsTask()).ToArray();
        await sets[0];
        // The pending call for later data must not delay the shutdown.
        await silo.EndAsync().WaitAsync(Soon);
        await disconnected;
        int answered = 0;
        foreach (var set in sets)
        {
            try
            {
                await set.WaitAsync(Soon);
                answered++;
            }
            catch (CoordinationException e) when (e is ConnectionLossException or SessionExpiredException)
            {
                // The silo did not accept the request, and there is no other silo.
            }
        }

        await silo.StartAgainAsync();
        await using var reader = await ConnectAsync(Options("/").UseOrleans(silo.Grains));
        Assert.Equal(answered, (await reader.GetDataAsync("/")).Stat.Version);
    }

    private static async Task<ConnectionChunk> DelayAsync(Func<Task<ConnectionChunk>> call)
    {
        await Task.Delay(Random.Shared.Next(4));
        var answer = await call();
        await Task.Delay(Random.Shared.Next(4));
        return answer;
    }

    private static Task<ConnectionChunk> TwiceAsync(Func<Task<ConnectionChunk>> call)
    {
        var first = call();
        _ = call();
        return first;
    }

    private static async Task<ConnectionChunk> LoseAsync(Func<Task<ConnectionChunk>> call, bool hasComeThrough)
    {
        if (hasComeThrough)
            _ = call();
        await Task.Yield();
        throw new TimeoutException("no answer came");
    }
}
