namespace Coordination.ZooKeeperFrontend.Tests.Memory;

/// <summary>Compares a silo's accounts with its real heap, for each thing that a client can make it hold.</summary>
[Trait("Length", "long")]
public sealed class HeapAccountTests(HeapSilo silo, ITestOutputHelper output) : IClassFixture<HeapSilo>
{
    private const double MaxRatio = 1.5;
    // Pools keep the buffers of past traffic, and tables their capacity.
    private const long Allowance = 24 << 20;
    // Idle connections report their memory in steps, and the sessions of connection grains expire later.
    private const long MaxStillCounted = 1 << 20;

    // The pools of .NET release unused buffers gradually, which can take minutes.
    private static readonly TimeSpan s_maxTimeInPools = TimeSpan.FromMinutes(8);

    // These hold memory only while an injected delay has its effect. Without that, they would pass whatever the silo counts.
    private static readonly Dictionary<string, Func<MemoryLoad, Task>> s_delayedRows =
        WriteHoldings.All.Concat(BackupHoldings.All).ToDictionary();

    private static readonly Dictionary<string, Func<MemoryLoad, Task>> s_rows =
        ConnectionHoldings.All.Concat(GrainHoldings.All).Concat(HttpHoldings.All).Concat(s_delayedRows).ToDictionary();

    private static readonly Dictionary<string, LoadShape> s_shapes = new()
    {
        ["count"] = new(Count: 150_000, Size: 100, NameLength: 16, Clients: 2),
        ["size"] = new(Count: 48, Size: 900_000, NameLength: 16, Clients: 2),
        ["path"] = new(Count: 1200, Size: 100, NameLength: 30_000, Clients: 2),
        ["clients"] = new(Count: 1200, Size: 10_000, NameLength: 200, Clients: 200),
    };

    public static IEnumerable<object[]> Rows => s_rows.Keys.SelectMany(_ => s_shapes.Keys, (row, shape) => (object[])[row, shape]);

    [SiloTheory(Timeout = 600_000)]
    [InlineData("updates", "clients")]
    [InlineData("replays", "size")]
    [InlineData("pages", "size")]
    [InlineData("history", "size")]
    [InlineData("HTTP events", "clients")]
    [InlineData("HTTP history", "size")]
    public Task Extensions_count_what_they_hold(string row, string growth) => CompareAsync(row, growth);

    [SiloTheory(Timeout = 600_000), Trait("Length", "release"), Trait("Part", "memory")]
    [MemberData(nameof(Rows))]
    public Task Heap_grows_with_the_accounts_and_returns(string row, string growth) => CompareAsync(row, growth);

    [SiloTheory(Timeout = 600_000), Trait("Length", "release"), Trait("Part", "memory")]
    [InlineData(300_000, 16)]
    [InlineData(80_000, 240)]
    public Task Counters_count_as_state(int count, int nameLength) =>
        CompareGrowthAsync(
            "counters", GrainHoldings.CreateCountersAsync, new LoadShape(count, Size: 0, nameLength, Clients: 1),
            minCounted: count * nameLength);

    [SiloTheory(Timeout = 600_000)]
    [InlineData("history", "path")]
    [InlineData("HTTP responses", "path")]
    public async Task Reads_count_what_they_hold_before_their_responses(string row, string growth)
    {
        long countedBefore = await silo.WaitUntilSteadyAsync();
        long heapBefore = await silo.MeasureHeapAsync();
        await using var load = await MemoryLoad.StartAsync(silo, s_shapes[growth]);
        var work = HoldUntilSteadyAsync();
        long[] peaks = await Task.WhenAll(FindPeakAsync(silo.ReadCountedAsync, work), FindPeakAsync(silo.MeasureHeapAsync, work));
        await work;
        long counted = peaks[0] - countedBefore;
        long grown = peaks[1] - heapBefore;
        string figures = $"the heap has grown by up to {grown >> 10} kB, and up to {counted >> 10} kB were counted";
        output.WriteLine(figures);
        Assert.True(grown <= (MaxRatio * counted) + Allowance, figures);
        AssertCounted(MinHoldings.Of(row, growth), counted, figures);

        async Task HoldUntilSteadyAsync()
        {
            await s_rows[row](load);
            await silo.WaitUntilSteadyAsync();
        }
    }

    private static void AssertCounted(long min, long counted, string figures)
    {
        // Without a load of its own, a row can see the accounts fall, because the sessions of the previous row expire.
        if (min > 0)
            Assert.True(counted >= min, $"at least {min >> 10} kB must be counted, but {figures}");
    }

    private static async Task<long> FindPeakAsync(Func<Task<long>> measure, Task work)
    {
        long peak = 0;
        while (!work.IsCompleted)
        {
            peak = Math.Max(peak, await measure());
            await Task.Delay(100);
        }
        return peak;
    }

    // Returns the figures from before the load.
    private async Task<(long Counted, long Heap)> CompareGrowthAsync(
        string name, Func<MemoryLoad, Task> hold, LoadShape shape, long minCounted)
    {
        long countedBefore = await silo.WaitUntilSteadyAsync();
        long heapBefore = await silo.MeasureHeapAsync();
        await using var load = await MemoryLoad.StartAsync(silo, shape);
        await hold(load);
        long counted = await silo.WaitUntilSteadyAsync() - countedBefore;
        long grown = await silo.MeasureHeapAsync() - heapBefore;
        // A waiting client can get its turn during the collection.
        counted = Math.Max(counted, await silo.ReadCountedAsync() - countedBefore);
        string figures = $"{name}: the heap has grown by {grown >> 10} kB, and {counted >> 10} kB are counted";
        output.WriteLine(figures);
        Assert.True(grown <= (MaxRatio * counted) + Allowance, figures);
        AssertCounted(minCounted, counted, figures);
        if (s_delayedRows.ContainsValue(hold))
            Assert.True(grown > Allowance, $"the row holds too little to fail. {figures}");
        return (countedBefore, heapBefore);
    }

    private async Task CompareAsync(string row, string growth)
    {
        // Orleans encodes a message in a pool that never shrinks, and this list has 36 MB. So the first load leaves that much in
        // the heap, unless earlier rows have filled the pool. The second load must reuse the pool, and leave nothing more.
        if ((row, growth) is ("direct lists", "path"))
            await GrowAsync();
        var (countedBefore, heapBefore) = await GrowAsync();
        long left = 0;
        long stillCounted = 0;
        await Wait.UntilAsync(
            async () =>
            {
                stillCounted = await silo.WaitUntilSteadyAsync() - countedBefore;
                left = await silo.MeasureHeapAsync() - heapBefore;
                return left <= Allowance && stillCounted <= MaxStillCounted;
            },
            s_maxTimeInPools,
            () => $"{left >> 10} kB have stayed in the heap, and {stillCounted >> 10} kB in the accounts");
        output.WriteLine($"{left >> 10} kB have stayed in the heap");

        Task<(long Counted, long Heap)> GrowAsync() =>
            CompareGrowthAsync($"{row} by {growth}", s_rows[row], s_shapes[growth], MinHoldings.Of(row, growth));
    }
}
