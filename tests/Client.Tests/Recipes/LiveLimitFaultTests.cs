using System.Collections.Concurrent;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Recipes.Errors;
using Coordination.Client.Tests.Sessions;

namespace Coordination.Client.Tests.Recipes;

/// <summary>What a live limit costs, and how it holds while clients die and its count changes.</summary>
public sealed class LiveLimitFaultTests(Servers servers) : ClientTest(servers)
{
    private readonly string _limit = NewPath();

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Dead_waiters_cost_only_their_places(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await client.CreateAsync(_limit, "3");
        var semaphore = Semaphore(client);
        var held = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => semaphore.AcquireAsync()));
        await client.EnsurePathAsync($"{_limit}/locks");
        for (int dead = 0; dead < 2; dead++)
            await client.CreateAsync($"{_limit}/locks/lock-", "", CreateOptions.EphemeralSequential);
        var waiting = semaphore.AcquireAsync();
        await WaitersAsync(client, 3);

        await held[0].DisposeAsync();
        await held[1].DisposeAsync();
        await Wait.AssertPendingAsync(waiting);
        await held[2].DisposeAsync();

        await (await Wait.ForAsync(waiting)).DisposeAsync();
        await Wait.ForAsync(semaphore.AcquireAsync());
    }

    [Fact]
    public async Task Release_wakes_few_clients_and_serves_them_in_order()
    {
        const int Clients = 20;
        await using var client = await ConnectAsync(ServerKind.Silo);
        await client.CreateAsync(_limit, "1");
        var held = await Semaphore(client).AcquireAsync();
        var senders = new ConcurrentDictionary<int, bool>();
        var waiting = new List<Task<LockHandle>>();
        int requests = 0;
        foreach (int number in Enumerable.Range(0, Clients))
        {
            // Its clock stands still, so it sends requests only after events.
            var wrapper = FaultyClient.Around(client, new ManualTimeProvider());
            wrapper.Choose = _ =>
            {
                senders[number] = true;
                Interlocked.Increment(ref requests);
                return null;
            };
            waiting.Add(Semaphore(wrapper.Client).AcquireAsync());
            await WaitersAsync(client, number + 1);
        }
        await SettleAsync();
        senders.Clear();

        await held.DisposeAsync();
        held = await Wait.ForAsync(waiting[0]);
        await SettleAsync();

        Assert.Equal([0, 1], senders.Keys.Order());
        foreach (var next in waiting.Skip(1))
        {
            await held.DisposeAsync();
            held = await Wait.ForAsync(next);
        }

        async Task SettleAsync()
        {
            for (int before = -1; before != Volatile.Read(ref requests); await Task.Delay(Wait.Short * 10))
                before = Volatile.Read(ref requests);
        }
    }

    [Fact]
    public async Task Callers_of_a_client_share_one_place_and_time_out_without_an_error()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await client.CreateAsync(_limit, "1");
        await using var held = await Semaphore(client).AcquireAsync();
        var waiting = Task.WhenAll(Enumerable.Range(0, 30).Select(_ => Semaphore(client).AcquireAsync()));
        await WaitersAsync(client, 1);

        Assert.Null(await Semaphore(client).TryAcquireAsync(Wait.Short));

        Assert.Equal(1, (await client.ExistsAsync($"{_limit}/locks"))?.NumChildren);
        await client.SetDataAsync(_limit, "31");
        await Wait.ForAsync(waiting);
    }

    [Fact]
    public async Task Takes_below_the_limit_run_in_parallel()
    {
        // Fewer than the reads that a new client sends without a response.
        const int Takes = 10;
        await using var network = Network(ServerKind.Silo);
        await using var client = await ConnectAsync(Options(network));
        await using var observer = await ConnectAsync(ServerKind.Silo);
        await client.CreateAsync(_limit, "1000");
        // The clock stands still, so that no take waits for the ACL of its parent.
        var semaphore = Semaphore(FaultyClient.Around(client, new ManualTimeProvider()).Client);
        await using var first = await semaphore.AcquireAsync();

        network.SilenceAnswers();
        var taking = Task.WhenAll(Enumerable.Range(0, Takes).Select(_ => semaphore.AcquireAsync()));
        await Wait.UntilAsync(async () => (await observer.ExistsAsync($"{_limit}/leases"))?.NumChildren == Takes + 1);
        network.Restore();

        await Wait.ForAsync(taking);
        Assert.Null(await observer.ExistsAsync($"{_limit}/locks"));
    }

    [Theory]
    [Trait("Length", "long")]
    [InlineData(ServerKind.Silo, 1)]
    [InlineData(ServerKind.Silo, 2)]
    [InlineData(ServerKind.ZooKeeper, 3)]
    public async Task No_take_exceeds_the_counts_since_its_beginning(ServerKind kind, int seed)
    {
        const int Processes = 4, Callers = 4, Steps = 60;
        var random = new Random(seed);
        await using var client = await ConnectAsync(kind);
        await client.CreateAsync(_limit, "3");
        var model = new Model(3);
        var networks = Enumerable.Range(0, Processes).Select(_ => Network(kind)).ToList();
        var clients = await Task.WhenAll(networks.Select(static network => ConnectAsync(Options(network))));
        try
        {
            await using var workers = new Running(stop => Task.WhenAll(clients.Select(Semaphore).SelectMany(
                semaphore => Enumerable.Range(0, Callers).Select(_ => WorkAsync(semaphore, new Random(random.Next()), stop)))));
            for (int step = 0; step < Steps; step++)
            {
                int count = random.Next(8), victim = random.Next(Processes), fault = random.Next(3), takes = model.Takes;
                if (fault == 0)
                    networks[victim].Silence();
                else if (fault == 1)
                    await KillAsync(victim);
                model.BeginChange(count);
                await client.SetDataAsync(_limit, $"{count}");
                model.EndChange();
                await Task.Delay(random.Next(100));
                networks[victim].Restore();
                await Wait.UntilAsync(() => count == 0 || model.Takes > takes + Callers);
            }
        }
        finally
        {
            await Task.WhenAll(clients.Select(static one => one.DisposeAsync().AsTask()));
            await Task.WhenAll(networks.Select(static network => network.DisposeAsync().AsTask()));
        }
        Assert.Empty(model.Violations);

        async Task KillAsync(int victim)
        {
            var session = await clients[victim].ConnectedAsync();
            model.Kill(session);
            await SessionEnder.EndAsync(networks[victim], session);
            await Wait.UntilAsync(() => clients[victim].Session is { } next && next != session);
        }

        async Task WorkAsync(DistributedSemaphore semaphore, Random own, CancellationToken stop)
        {
            while (true)
            {
                int began = model.Current;
                await using var lease = await semaphore.AcquireAsync(stop);
                model.Take(lease, began);
                await Task.Delay(own.Next(30), stop);
            }
        }
    }

    private DistributedSemaphore Semaphore(ICoordinationClient client) => new(client, _limit, _limit);

    private Task WaitersAsync(CoordinationClient client, int count) =>
        Wait.UntilAsync(async () => (await client.ExistsAsync($"{_limit}/locks"))?.NumChildren == count);

    private sealed class Model(int first)
    {
        private readonly Lock _gate = new();
        private readonly List<int> _counts = [first];
        private readonly List<LockHandle> _holders = [];
        private readonly HashSet<ClientSession> _killed = [];
        private int _current;
        private int _takes;

        /// <summary>The index of the last count whose write has returned.</summary>
        public int Current => Volatile.Read(ref _current);

        public int Takes => Volatile.Read(ref _takes);

        public ConcurrentQueue<string> Violations { get; } = new();

        public void BeginChange(int count)
        {
            lock (_gate)
                _counts.Add(count);
        }

        public void EndChange() => Interlocked.Increment(ref _current);

        // The server ends the session before its client knows that.
        public void Kill(ClientSession session)
        {
            lock (_gate)
                _killed.Add(session);
        }

        public void Take(LockHandle lease, int began)
        {
            lock (_gate)
            {
                _takes++;
                if (_killed.Contains(lease.Session))
                    return;
                _holders.Add(lease);
                _holders.RemoveAll(holder => !holder.IsHeld || _killed.Contains(holder.Session));
                int allowed = _counts.Skip(began).Max();
                if (_holders.Count > allowed)
                    Violations.Enqueue($"{_holders.Count} holders, but the counts from change {began} allow {allowed}");
            }
        }
    }
}
