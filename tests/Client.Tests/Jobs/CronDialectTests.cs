using Coordination.Client.Hosting;
using static Coordination.Client.Tests.Jobs.JobScheduleTests;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs;

/// <summary>Expressions of other schedulers, and time zones. The first day of 2026 is a Thursday.</summary>
public sealed class CronDialectTests
{
    [Theory]
    [InlineData("crontab: 0 6 13 * 1", "2026-01-05 06:00", "2026-01-12 06:00", "2026-01-13 06:00")]
    [InlineData("crontab: 0 6 */10 * 0", "2026-01-11 06:00", "2026-02-01 06:00")]
    [InlineData("crontab: 0 6 * * fri-sun", "2026-01-02 06:00", "2026-01-03 06:00", "2026-01-04 06:00", "2026-01-09 06:00")]
    [InlineData("crontab: 0 6 * * */2", "06:00", "2026-01-03 06:00", "2026-01-04 06:00", "2026-01-06 06:00")]
    [InlineData("cronos: 0 6 13 * 5", "2026-02-13 06:00", "2026-03-13 06:00")]
    [InlineData("Cronos: TZ=Asia/Tokyo @daily", "15:00")]
    [InlineData("spring: 0 0 6 * * */2", "2026-01-02 06:00", "2026-01-04 06:00", "2026-01-05 06:00")]
    [InlineData("spring: 0 0 6 ? * 7-1", "2026-01-04 06:00", "2026-01-05 06:00", "2026-01-11 06:00")]
    [InlineData("spring: 0 0 6 13 * 5", "2026-02-13 06:00", "2026-03-13 06:00")]
    [InlineData("spring: 0 0 6 2,L * ?", "2026-01-02 06:00", "2026-01-31 06:00", "2026-02-02 06:00")]
    [InlineData("spring: 0 0 6 ? * 5L", "2026-01-30 06:00")]
    [InlineData("Quartz:0 0 6 ? * 6L", "2026-01-30 06:00")]
    [InlineData("quartz: 0 0 6 ? * fri/2", "2026-01-02 06:00", "2026-01-09 06:00")]
    [InlineData("quartz: 0 0 6 ? January THUR,MONDAY", "06:00", "2026-01-05 06:00")]
    [InlineData("spring: 0 0 6 * * SUN/2", "2026-01-04 06:00", "2026-01-11 06:00")]
    [InlineData("spring: 0 0 6 * * 0-SUN", "06:00", "2026-01-02 06:00")]
    [InlineData("spring: 0 0 6 * * 7-7", "06:00", "2026-01-02 06:00")]
    [InlineData("spring: 0 0 6 ? * SUN#2", "2026-01-11 06:00")]
    [InlineData("eventbridge: 0 9 * * ? *", "09:00", "2026-01-02 09:00")]
    [InlineData("eventbridge: TZ=Europe/Berlin 30 2 29,30 3 ? *", "2026-03-30 00:30")]
    [InlineData("0 0 6 ? * 2 2028", "2028-01-03 06:00")]
    [InlineData("*/60 * * * *", "01:00", "02:00")]
    [InlineData("0 */24 * * *", "2026-01-02 00:00")]
    [InlineData("0 0/60 * * * ?", "01:00", "02:00")]
    [InlineData("0 23 ? * FRI *", "2026-01-02 23:00")]
    [InlineData("@every 1h 30m", "01:30", "03:00")]
    [InlineData("@every 1d", "2026-01-02 00:00", "2026-01-03 00:00")]
    [InlineData("@every 1w", "2026-01-08 00:00", "2026-01-15 00:00")]
    [InlineData("CRON_TZ=Asia/Tokyo 0 2 * * *", "17:00")]
    [InlineData("quartz: TZ=\"Tokyo Standard Time\" 0 0 2 * * ?", "17:00")]
    public void Expression_has_the_ticks_of_its_origin(string cron, params string[] ticks)
    {
        var schedule = CronSchedule.Parse(cron);

        Assert.Equal(ticks.Select(At), Ticks(schedule, At("00:00")).Take(ticks.Length));
        Assert.Null(schedule.Warning);
    }

    [Theory]
    [InlineData("0 0 9 ? * 2", "on Tue .* but in Quartz on Mon ")]
    [InlineData("0 15 10 ? * 6L", "on Sat .* but in Quartz on Fri ")]
    [InlineData("15 10 1-7 * 0", "on Sun .* but in Crontab ")]
    [InlineData("0 0 0 * * */2", "but in Spring ")]
    [InlineData("0 9 * * ? *", ":09:00, but in EventBridge .* 09:00:00")]
    [InlineData("quartz: 0 0 9 1 JAN/3 ?", "Quartz for Java ignores")]
    [InlineData("0 0 9 1 JAN/3 ?", "Quartz for Java ignores")]
    [InlineData("quartz: 0 0 9 ? * MON/2", "Quartz for Java ignores")]
    [InlineData("CRON_TZ=UTC 0 9 */2 * 1", "robfig/cron")]
    [InlineData("spring: 0 0 9 31W * ?", "Spring can omit")]
    [InlineData("quartz: TZ=Europe/Berlin 0 30 2 * * ?", "02:30, when the clock changes.* Quartz omits")]
    [InlineData("spring: TZ=Europe/Berlin 0 30 2 * * ?", "02:30, when the clock changes.* Spring omits")]
    [InlineData("quartz: TZ=Europe/Berlin 0 0 3 * * ?", null)]
    [InlineData("0 9 */2 * *", null)]
    [InlineData("0 0 9 ? * MON", null)]
    [InlineData("30 2 * * 1-5", null)]
    public void Expression_warns_if_its_origin_can_have_other_ticks(string cron, string? warning)
    {
        string? actual = CronSchedule.Parse(cron).Warning;

        Assert.Equal(warning is null, actual is null);
        Assert.Matches(warning ?? "^$", actual ?? "");
    }

    [Theory]
    [InlineData("0 3 1,15 * 1", true)]
    [InlineData("0 0 9 ? * 2", true)]
    [InlineData("0 15 10 ? * 6L", true)]
    [InlineData("0 0 0 * * */2", true)]
    [InlineData("0 0 12 * ? *", true)]
    [InlineData("CRON_TZ=Asia/Tokyo 0 3 29 2 1", true)]
    [InlineData("cronos: 0 3 1,15 * 1", false)]
    [InlineData("0 9 * * ? *", false)]
    [InlineData("0 0 9 ? * MON", false)]
    [InlineData("0 0 9 * * 1-5", false)]
    [InlineData("30 2 * * 1-5", false)]
    public void Expression_needs_a_dialect_if_one_has_other_days(string cron, bool expected) =>
        Assert.Equal(expected, CronSchedule.Parse(cron).NeedsDialect);

    [Fact]
    public void Missing_time_zone_is_not_taken_for_UTC() => Assert.Contains(
        "Mars/Base", Assert.Throws<TimeZoneNotFoundException>(() => CronSchedule.FindTimeZone("Mars/Base")).Message);

    [Fact]
    public void Second_time_zone_is_rejected() => Assert.Contains(
        "another time zone",
        Assert.Throws<FormatException>(() => CronSchedule.Parse("TZ=Asia/Tokyo @daily", TimeZoneInfo.Utc)).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Quartz_expressions_have_the_ticks_of_Quartz_NET()
    {
        var random = new Random(1);
        for (int i = 0; i < 1000; i++)
        {
            string weekday = $"{random.Next(1, 8)}";
            string[] days =
            [
                $"{Field(random, 1, 28)} {Field(random, 1, 12)} ?", $"? {Field(random, 1, 12)} {Field(random, 1, 7)}",
                $"{Pick(random, "L", "LW", $"L-{random.Next(1, 20)}", $"{random.Next(1, 29)}W", "29-31")} * ?",
                $"? * {Pick(random, "L", $"{weekday}L", $"{weekday}#{random.Next(1, 6)}", "MON-FRI", "SAT-MON", "SUN,WED")}",
            ];
            string cron = $"{Field(random, 0, 59)} {Field(random, 0, 59)} {Field(random, 0, 23)} {Pick(random, days)}"
                + Pick(random, "", " *", " 2027", " 2026-2028", " 2026/2");
            var origin = new Quartz.CronExpression(cron) { TimeZone = TimeZoneInfo.Utc };
            var schedule = CronSchedule.Parse($"quartz: {cron}");
            for (int j = 0; j < 10; j++)
            {
                var after = At("00:00").AddSeconds(random.Next(800 * 86_400));
                Assert.Equal((cron, after, origin.GetTimeAfter(after)), (cron, after, schedule.GetNextTick(after)));
            }
        }
    }

    [Theory]
    [InlineData("Europe/Berlin")]
    [InlineData("America/Santiago")]
    [InlineData("Australia/Sydney")]
    public void Expression_without_a_dialect_keeps_the_ticks_of_Cronos(string id)
    {
        var (random, zone) = (new Random(1), CronSchedule.FindTimeZone(id));
        var changes = ChangesOf(zone);
        for (int i = 0; i < 300; i++)
        {
            string cron = i < 3 ? Pick(random, "@hourly", "@daily") : $"{Field(random, 0, 59)} {Field(random, 0, 23)} * * *";
            var (origin, schedule) = (Cronos.CronExpression.Parse(cron), CronSchedule.Parse(cron, zone));
            for (int j = 0; j < 10; j++)
            {
                var after = changes[random.Next(changes.Count)].AddMinutes(random.Next(-150, 90));
                Assert.Equal((cron, after, origin.GetNextOccurrence(after, zone)), (cron, after, schedule.GetNextTick(after)));
            }
        }
    }

    [Trait("Length", "long")]
    [Fact]
    public void Ticks_follow_the_clock_of_every_zone()
    {
        var zones = TimeZoneInfo.GetSystemTimeZones().Append(CronSchedule.FindTimeZone("Europe/Dublin"));
        foreach (var zone in zones)
        {
            foreach (var change in ChangesOf(zone).Append(At("00:00")))
            {
                var quarters = Enumerable.Range(-100, 200).Select(i => change.AddMinutes(15 * i)).ToList();
                DateTime Reading(DateTimeOffset time) => time.UtcDateTime + zone.GetUtcOffset(time);
                void Expect(string cron, Func<DateTimeOffset, bool> isDue) => Assert.Equal(
                    quarters.Where(isDue).Select(tick => (zone.Id, cron, tick)),
                    Ticks(CronSchedule.Parse(cron, zone), quarters[0].AddSeconds(-1)).TakeWhile(tick => tick <= quarters[^1])
                        .Select(tick => (zone.Id, cron, tick)));

                Expect("*/15 * * * *", static _ => true);
                Expect("crontab: 30 * * * *", time => Reading(time).Minute == 30);
                // A fixed time is due when the clock first reaches or passes it.
                var highest = quarters.ToDictionary(
                    static time => time, time => Enumerable.Range(1, 12).Max(i => Reading(time.AddMinutes(-15 * i))));
                foreach (int hour in (int[])[0, 1, 2, 3, 23])
                {
                    Expect($"30 {hour} * * *", time =>
                        Reading(time).AddHours(-hour - 0.5).Date > highest[time].AddHours(-hour - 0.5).Date);
                }
            }
        }
    }

    // The first quarters of an hour with a new offset, in two years.
    private static List<DateTimeOffset> ChangesOf(TimeZoneInfo zone) =>
    [
        .. Enumerable.Range(0, 730).Select(static day => At("00:00").AddDays(day))
            .Where(day => zone.GetUtcOffset(day) != zone.GetUtcOffset(day.AddDays(1)))
            .Select(day => Enumerable.Range(0, 97).Select(i => day.AddMinutes(15 * i))
                .First(time => zone.GetUtcOffset(time) != zone.GetUtcOffset(day))),
    ];

    private static string Pick(Random random, params string[] items) => items[random.Next(items.Length)];

    private static string Field(Random random, int first, int last)
    {
        int Value() => random.Next(first, last + 1);
        int step = random.Next(1, Math.Min(last, 12));
        return Pick(
            random, "*", $"{Value()}", $"{Value()}", $"{Value()},{Value()}", $"{Value()}-{Value()}", $"*/{step}",
            $"{Value()}/{step}", $"{Value()}-{Value()}/{step}");
    }
}
