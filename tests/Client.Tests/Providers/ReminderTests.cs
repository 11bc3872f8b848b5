using System.Diagnostics;
using Coordination.Testing.Reminders;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Client.Tests.Providers;

/// <summary>The rules of Orleans' IReminderTable.</summary>
public sealed class ReminderTests(Servers servers, ITestOutputHelper output) : ProviderTest(servers)
{
    private static readonly GrainId s_grain = GrainId.Create("job", "a");

    /// <summary>Different ids, some of which are equal as text.</summary>
    internal static GrainId[] UnusualGrains { get; } =
    [
        GrainId.Create("a/b", "c"), GrainId.Create("a", "b/c"), GrainId.Create("a", ".."), GrainId.Create("a", "\0\n\"%41+ \uE000"),
        GrainId.Create("a", string.Concat(Enumerable.Repeat("😀", 10_000))), GrainId.Create("ab", new string('x', 252) + "😀"),
        new(GrainType.Create("a"), new IdSpan([0xfe])), new(GrainType.Create("a"), new IdSpan([0xff])),
    ];

    [Theory]
    [BothServers]
    public Task Table_keeps_the_rules(ServerKind kind) => ReminderTableRules.CheckAsync(Open(kind).Reminders);

    [Theory]
    [BothServers]
    public async Task Etag_does_not_repeat_after_a_removal(ServerKind kind)
    {
        var table = Open(kind).Reminders;
        await table.StartAsync();
        string first = (await table.UpsertRow(Reminder(s_grain, "r")))!;
        Assert.True(await table.RemoveRow(s_grain, "r", first));
        var entry = Reminder(s_grain, "r");
        entry.Period = TimeSpan.MaxValue;
        entry.ETag = await table.UpsertRow(entry);
        Assert.False(await table.RemoveRow(s_grain, "r", first));
        Assert.Equal(FieldsOf(entry), FieldsOf((await table.ReadRow(s_grain, "r"))!));
        await table.TestOnlyClearTable();
        Assert.Null(await table.ReadRow(s_grain, "r"));
    }

    [Theory]
    [BothServers]
    public async Task Any_grain_and_name_is_stored_for_its_service(ServerKind kind)
    {
        var table = Open(kind).Reminders;
        string[] names = ["", "a/../\\#?\0😀", new('n', 10_000)];
        var entries = UnusualGrains.SelectMany(grain => names.Select(name => Reminder(grain, name))).ToList();
        foreach (var entry in entries)
            entry.ETag = await table.UpsertRow(entry);

        foreach (var group in entries.GroupBy(static entry => entry.GrainId))
            AssertSame(group, await table.ReadRows(group.Key));
        AssertSame(entries, await Open(kind, "--Orleans:ClusterId=next").Reminders.ReadRows(0, 0));
        Assert.Empty((await Open(kind, "--Orleans:ServiceId=other").Reminders.ReadRows(0, 0)).Reminders);
    }

    [Theory]
    [BothServers]
    [Trait("Length", "release")]
    [Trait("Part", "soak")]
    public async Task Hundred_thousand_reminders_load_in_ten_seconds(ServerKind kind)
    {
        const int Count = 100_000;
        var writer = Open(kind).Reminders;
        // A tenth is in one bucket, whose data alone exceeds a frame.
        await Parallel.ForAsync(
            0, Count, new ParallelOptions { MaxDegreeOfParallelism = 256 },
            async (i, token) => await writer.UpsertRow(Reminder(i % 10 == 0 ? s_grain : Grain(i), $"reminder {i}"), token));
        var table = Open(Own(new CoordinationClient(Options(kind, Root) with { LongestReply = 1_048_575 }))).Reminders;

        await Timing.RepeatOnceAsync(async () =>
        {
            var watch = Stopwatch.StartNew();
            var all = await table.ReadRows(0, 0);
            var elapsed = watch.Elapsed;
            output.WriteLine($"loaded in {elapsed}");
            Assert.Equal(Count, all.Reminders.Count);
            Assert.Equal(Count, all.Reminders.DistinctBy(static entry => entry.ReminderName).Count());
            Timing.ExpectAtMost(elapsed, TimeSpan.FromSeconds(10));
        });
    }

    internal static ReminderEntry Reminder(GrainId grain, string name) => new()
    {
        GrainId = grain,
        ReminderName = name,
        StartAt = new DateTime(2026, 1, 2, 3, 4, 5, DateTimeKind.Utc).AddTicks(1),
        Period = TimeSpan.FromMinutes(90),
    };

    private static GrainId Grain(int number) => GrainId.Create("job", $"{number}");

    private static object FieldsOf(ReminderEntry entry) =>
        (entry.GrainId, entry.ReminderName, entry.StartAt, entry.StartAt.Kind, entry.Period, entry.ETag);

    private static void AssertSame(IEnumerable<ReminderEntry> expected, ReminderTableData actual) => Assert.Equal(
        expected.OrderBy(static entry => entry.ETag).Select(FieldsOf),
        actual.Reminders.OrderBy(static entry => entry.ETag).Select(FieldsOf));
}
