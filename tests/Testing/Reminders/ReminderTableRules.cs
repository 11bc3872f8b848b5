using Orleans;
using Orleans.Runtime;

namespace Coordination.Testing.Reminders;

/// <summary>What Orleans expects of each <see cref="IReminderTable"/>. The projects that test one compile this file.</summary>
internal static class ReminderTableRules
{
    private static readonly GrainType s_type = GrainType.Create("rules");

    /// <remarks>The table may have reminders of other grains.</remarks>
    public static async Task CheckAsync(IReminderTable table)
    {
        await CheckETagsAsync(table, GrainId.Create(s_type, "a/\u0001é"));
        await CheckConcurrentChangesAsync(table, GrainId.Create(s_type, "busy"));
        await CheckRangesAsync(table);
    }

    private static async Task CheckETagsAsync(IReminderTable table, GrainId grain)
    {
        Assert.Null(await table.ReadRow(grain, "r"));
        Assert.Empty((await table.ReadRows(grain)).Reminders);
        string first = (await table.UpsertRow(Reminder(grain, "r")))!;
        var entry = Reminder(grain, "r");
        (entry.Period, entry.ETag) = (TimeSpan.FromDays(40), "ignored");
        entry.ETag = await table.UpsertRow(entry);

        Assert.Equal(FieldsOf(entry), FieldsOf((await table.ReadRow(grain, "r"))!));
        Assert.False(await table.RemoveRow(grain, "r", first));
        Assert.False(await table.RemoveRow(grain, "other", entry.ETag!));
        Assert.True(await table.RemoveRow(grain, "r", entry.ETag!));
        Assert.False(await table.RemoveRow(grain, "r", entry.ETag!));
        Assert.Null(await table.ReadRow(grain, "r"));
    }

    private static async Task CheckConcurrentChangesAsync(IReminderTable table, GrainId grain)
    {
        var etags = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => table.UpsertRow(Reminder(grain, "same"))));
        Assert.Equal(8, etags.OfType<string>().Distinct().Count());
        var removed = await Task.WhenAll(Enumerable.Range(0, 8).Select(
            async i => await table.RemoveRow(grain, $"{i}", (await table.UpsertRow(Reminder(grain, $"{i}")))!)));
        Assert.DoesNotContain(false, removed);
        string last = Assert.Single((await table.ReadRows(grain)).Reminders).ETag!;
        Assert.Contains(last, etags);
        Assert.True(await table.RemoveRow(grain, "same", last));
    }

    // A range excludes its beginning, and wraps around.
    private static async Task CheckRangesAsync(IReminderTable table)
    {
        // Three neighbors at each end of the hash codes, and on each side of the sign of an int.
        uint[] prefixes = [0x000, 0x7ff, 0x800, 0xfff];
        var grains = Enumerable.Range(0, int.MaxValue).Select(static i => GrainId.Create(s_type, $"{i}"));
        var entries = prefixes.SelectMany(prefix => grains.Where(grain => grain.GetUniformHashCode() >> 20 == prefix).Take(3))
            .Select(static grain => Reminder(grain, "r")).ToList();
        foreach (var entry in entries)
            entry.ETag = await table.UpsertRow(entry);
        uint[] ends =
        [
            0, 0x7fff_ffff, 0x8000_0000, uint.MaxValue,
            .. entries.Where(static (_, i) => i % 3 == 1).Select(static entry => entry.GrainId.GetUniformHashCode())
                .SelectMany(static hash => new[] { hash - 1, hash }),
        ];
        foreach (uint begin in ends)
        {
            await Task.WhenAll(ends.Select(async end => AssertSame(
                entries.Where(entry => entry.GrainId.GetUniformHashCode() - begin - 1 <= end - begin - 1),
                await table.ReadRows(begin, end))));
        }
        foreach (var entry in entries)
            AssertSame([entry], await table.ReadRows(entry.GrainId));
    }

    // It is never due, because a running silo would call its grain.
    private static ReminderEntry Reminder(GrainId grain, string name) => new()
    {
        GrainId = grain,
        ReminderName = name,
        StartAt = new DateTime(2126, 1, 2, 3, 4, 5, DateTimeKind.Utc),
        Period = TimeSpan.FromMinutes(90),
    };

    private static object FieldsOf(ReminderEntry entry) =>
        (entry.GrainId, entry.ReminderName, entry.StartAt, entry.Period, entry.ETag);

    private static void AssertSame(IEnumerable<ReminderEntry> expected, ReminderTableData actual) => Assert.Equal(
        expected.OrderBy(static entry => entry.GrainId).Select(FieldsOf),
        actual.Reminders.Where(static entry => entry.GrainId.Type == s_type).OrderBy(static entry => entry.GrainId)
            .Select(FieldsOf));
}
