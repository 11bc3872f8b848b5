using Coordination.Engine;
using Coordination.Server.Fairness;
using Coordination.Server.Memory;

namespace Coordination.Server.Tests.Replicas.Fairness;

public sealed class WriteAdmissionTests
{
    private const int Quantum = 32 << 10;

    private static readonly MemoryLimits s_limits = new(Heap: 4L << 30) { FixedClients = 4 << 20 };

    private readonly ManualTimeProvider _time = new();
    private readonly Replica _replica = new(Guid.NewGuid(), CoordinationState.Genesis(), default);
    private readonly SlowedClients _slowed;
    private readonly WriteAdmission _admission;
    private readonly Queue<WriteGrant> _pipeline = new();
    private readonly Dictionary<WriteFlow, (int Cost, Task<WriteGrant?> Grant)> _waiting = [];

    public WriteAdmissionTests()
    {
        _slowed = new SlowedClients(_time);
        _admission = new WriteAdmission(_replica, _slowed, s_limits, _time);
    }

    [Theory]
    [InlineData(2, Quantum, 200, Quantum)]
    [InlineData(2, 500_000, 20, Quantum)]
    public async Task Principals_get_equal_shares_whatever_their_sessions(int sessions, int cost, int otherSessions, int otherCost)
    {
        Flood("ip:one", sessions, cost);
        Flood("ip:other", otherSessions, otherCost);

        var shares = (await RunAsync(writes: 2000))
            .ToLookup(static grant => grant.Flow!.Principal.Name, static grant => grant.Cost);

        Assert.InRange(shares["ip:one"].Sum(static one => (double)one) / shares["ip:other"].Sum(), 0.8, 1.25);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(10)]
    [InlineData(40)]
    public async Task Sessions_of_a_principal_get_equal_shares(int sessions)
    {
        Flood("ip:one", 1, 8 * Quantum);
        Flood("ip:one", sessions - 1, Quantum);

        double[] shares = [.. (await RunAsync(writes: 8000)).GroupBy(static grant => grant.Flow).Select(SumOf)];

        Assert.Equal(sessions, shares.Length);
        Assert.InRange(shares.Max() / shares.Min(), 1, 1.25);

        static double SumOf(IEnumerable<WriteGrant> grants) => grants.Sum(static grant => grant.Cost);
    }

    [Theory]
    [InlineData("ip:noisy")]
    [InlineData("ip:quiet")]
    public async Task Quiet_session_goes_first(string principal)
    {
        Flood("ip:noisy", 200, Quantum);
        await RunAsync(writes: 500);
        var (small, large) = (_admission.Open(principal, 1), _admission.Open(principal, 2));

        Assert.True(_admission.TryAdmit(small, 300) is { Kind: GrantKind.Express });
        Assert.Null(_admission.TryAdmit(small, 300));
        Assert.Null(_admission.TryAdmit(large, 100_000));
        var next = _admission.AdmitAsync(large, 100_000, Timeout.InfiniteTimeSpan, default);
        while (large.Waiting > 0)
        {
            Assert.Equal(201, _admission.WaitingWrites);
            _pipeline.Dequeue().Release();
        }
        Assert.NotNull(await Wait.ForAsync(next));
    }

    [Fact]
    public async Task Wait_ends_after_its_timeout_and_takes_no_room()
    {
        var flow = _admission.Open("ip:one", 7);
        var all = _admission.TryAdmit(flow, 1 << 20)!.Value;
        var waiting = _admission.AdmitAsync(flow, 1 << 20, TimeSpan.FromSeconds(10), default);

        _time.Advance(TimeSpan.FromSeconds(10));

        Assert.Null(await Wait.ForAsync(waiting));
        Assert.Equal([new SlowedClient("ip:one", SlowReason.Writes, 7, TimeSpan.FromSeconds(10))], _slowed.Read());
        all.Refund();
        Assert.Equal((0, 0), (flow.InFlight, _admission.WaitingWrites));
        Assert.NotNull(_admission.TryAdmit(flow, 1 << 20));
    }

    [Fact]
    public void Session_that_continues_slowly_after_a_burst_holds_no_other_back()
    {
        var (slow, fast) = (_admission.Open("ip:one", 1), _admission.Open("ip:one", 2));
        var previous = _admission.Withdraw(_admission.Enqueue(slow, Quantum))!.Value;

        for (int i = 0; i < 100; i++)
        {
            var next = _admission.TryAdmit(slow, 300)!.Value;
            previous.Release();
            previous = next;
            var large = _admission.TryAdmit(fast, 100_000);
            Assert.NotNull(large);
            large.Value.Release();
        }
    }

    [Fact]
    public void Many_overdue_large_writes_of_an_application_pass_the_window_one_at_a_time()
    {
        _admission.TryAdmit(_admission.Open("ip:first", 0), 1 << 20);
        var large = Enumerable.Range(1, 150).Select(id => _admission.Enqueue(_admission.Open("ip:one", id), 500_000)).ToList();
        var small = Enumerable.Range(1, 150).Select(id => _admission.Enqueue(_admission.Open("ip:other", id), Quantum)).ToList();

        var forced = Assert.Single(large.Select(write => _admission.TryForce(write, write.Cost)).OfType<WriteGrant>());

        Assert.All(small, write => Assert.NotNull(_admission.TryForce(write, 300)));
        Assert.Equal(149, _admission.WaitingWrites);
        forced.Release();
        Assert.NotNull(_admission.TryForce(large[1], 500_000));
    }

    [Fact]
    public void Hidden_cost_of_a_write_predicts_the_next()
    {
        var flow = _admission.Open("ip:one", 1);
        int plain = flow.CostOf(100);
        _admission.Release(_admission.TryAdmit(flow, plain)!.Value, hiddenCost: 16_000);
        Assert.Equal(plain + 16_000, flow.CostOf(100));
        for (int i = 0; i < 100; i++)
            _admission.TryAdmit(flow, plain)!.Value.Release();
        Assert.Equal(plain, flow.CostOf(100));
    }

    // A link with a rate and a latency, which a client keeps full for two minutes.
    [Theory]
    [InlineData(40_000, 1)]
    [InlineData(40_000, 100)]
    [InlineData(1_000, 30)]
    public void Window_fills_the_link_with_a_short_queue(int bytesPerMillisecond, int latency)
    {
        const int Write = 4000, Milliseconds = 120_000;
        var window = new AdmissionWindow(_time);
        var completions = new Queue<double>();
        double sent = 0, longestQueue = 0;
        long completed = 0;
        for (int now = 0; now < Milliseconds; now++, _time.Advance(TimeSpan.FromMilliseconds(1)))
        {
            for (; completions.TryPeek(out double time) && time <= now; completions.Dequeue(), completed += Write)
                window.Release(Write);
            while (window.HasRoom)
            {
                window.Admit(Write);
                sent = Math.Max(sent, now) + ((double)Write / bytesPerMillisecond);
                completions.Enqueue(sent + latency);
            }
            longestQueue = Math.Max(longestQueue, (sent - now) * bytesPerMillisecond);
        }
        Assert.InRange((double)completed / Milliseconds / bytesPerMillisecond, 0.9, 1);
        Assert.InRange(longestQueue, 0, 3 * AdmissionWindow.Queued);
    }

    // A disk that flushes all admitted writes together, with 2 ms for each flush.
    [Theory]
    [InlineData(200_000, 10_000)]
    [InlineData(200_000, 900_000)]
    [InlineData(10_000, 10_000)]
    public void Large_writes_share_flushes_for_a_limited_time(int bytesPerMillisecond, int write)
    {
        var window = new AdmissionWindow(_time);
        double writing = 0;
        for (int flush = 0; flush < 100; flush++)
        {
            while (window.HasRoom)
                window.Admit(write);
            writing = (double)window.InFlight / bytesPerMillisecond;
            _time.Advance(TimeSpan.FromMilliseconds(2 + writing));
            while (window.InFlight > 0)
                window.Release(write);
        }
        Assert.InRange(writing, 15, 25 + (2d * (AdmissionWindow.Queued + write) / bytesPerMillisecond));
    }

    [Fact]
    public async Task Waiting_grain_calls_have_a_limit_that_spares_other_callers()
    {
        var grains = new GrainAdmission(_admission, new MemoryBudget(s_limits, _replica));

        var flood = Enumerable.Range(0, 30).Select(_ => WriteAsync(session: 1)).ToList();
        var other = WriteAsync(session: 2);

        Assert.Equal(4, flood.Count(static write => write.IsCompletedSuccessfully));
        Assert.Equal(11, flood.Count(static write => !write.IsCompleted));
        await Assert.ThrowsAsync<TimeoutException>(() => flood[^1]);
        Assert.False(other.IsCompleted);
        (await flood[0]).Release();
        await Wait.ForAsync(other);

        Task<WriteGrant> WriteAsync(long session) => grains.RunAsync(new(session, 1, []), "/a", 100_000, Task.FromResult);
    }

    private void Flood(string principal, int sessions, int cost)
    {
        for (int i = 0; i < sessions; i++)
            Request(_admission.Open(principal, i), cost);
    }

    private void Request(WriteFlow flow, int cost) =>
        _waiting[flow] = (cost, _admission.AdmitAsync(flow, cost, Timeout.InfiniteTimeSpan, default));

    // Completes writes in order. Each flow asks again as soon as it is admitted.
    private async Task<List<WriteGrant>> RunAsync(int writes)
    {
        var completed = new List<WriteGrant>();
        while (true)
        {
            while (_waiting.Keys.FirstOrDefault(static flow => flow.Waiting == 0) is { } flow)
            {
                _pipeline.Enqueue((await _waiting[flow].Grant)!.Value);
                Request(flow, _waiting[flow].Cost);
            }
            if (completed.Count == writes)
                return completed;
            completed.Add(_pipeline.Dequeue());
            completed[^1].Release();
        }
    }
}
