using System.Text;
using System.Text.Json;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs;

/// <summary>The ticks of schedules, and the parsers of jobs and partitions.</summary>
public sealed class JobScheduleTests
{
    private static readonly TimeZoneInfo s_berlin = CronSchedule.FindTimeZone("Europe/Berlin");

    // In 2026, Berlin skips 02:00 to 03:00 on March 29 and repeats it on October 25, both at 01:00 UTC.
    [Theory]
    [InlineData("30 2 * * *", "2026-03-28 00:00", "2026-03-28 01:30", "2026-03-29 01:00", "2026-03-30 00:30")]
    [InlineData("30 2 * * *", "2026-10-24 00:00", "2026-10-24 00:30", "2026-10-25 00:30", "2026-10-26 01:30")]
    [InlineData("30 * * * *", "2026-10-25 00:00", "2026-10-25 00:30", "2026-10-25 01:30", "2026-10-25 02:30")]
    [InlineData("0 * * * *", "2026-03-28 23:30", "2026-03-29 00:00", "2026-03-29 01:00", "2026-03-29 02:00")]
    [InlineData("0/20  * * * * ?", "00:00:20", "00:00:40", "00:01:00")]
    [InlineData("@daily", "00:00", "23:00")]
    public void Ticks_follow_the_time_zone(string cron, string after, params string[] ticks) =>
        Assert.Equal(ticks.Select(At), Ticks(CronSchedule.Parse(cron, s_berlin), At(after)).Take(ticks.Length));

    [Fact]
    public void Interval_ticks_are_multiples_since_1970() => Assert.Equal(
        [At("00:45"), At("01:30")], Ticks(JobSchedule.Every(TimeSpan.FromMinutes(45)), At("00:00")).Take(2));

    [Theory]
    [InlineData("30 2 * * *")]
    [InlineData("*/7 1-3 * * *")]
    [InlineData("15,45 2 * * SUN")]
    [InlineData("0 0 L * *")]
    public void Search_for_the_latest_tick_agrees_with_enumeration(string cron)
    {
        var schedule = CronSchedule.Parse(cron, s_berlin);
        var ticks = Ticks(schedule, At("00:00")).TakeWhile(static tick => tick.Year == 2026).ToList();
        var random = new Random(1);
        for (int i = 0; i < 300; i++)
        {
            var near = i % 3 == 0 ? ticks[random.Next(ticks.Count - 1)] : At(i % 3 == 1 ? "2026-03-29 00:00" : "2026-10-25 00:00");
            var limit = near.AddSeconds(random.Next(4) == 0 ? 0 : random.NextDouble() * 3 * 3600);
            var expected = ticks.FindLast(tick => tick <= limit);
            Assert.Equal(expected, schedule.Latest(ticks[0], limit));
            Assert.Equal(expected, schedule.Latest(limit));
        }
    }

    [Theory]
    [InlineData("", "5 fields")]
    [InlineData("0 0 0 * * ? 2027 1", "5 fields")]
    [InlineData("0 0 0 * * ? 27", "year must be from 1970")]
    [InlineData("0 0/60 0 ? * 2", "Quartz and Spring read it differently")]
    [InlineData("quartz: 0 0 0 * * *", "must be ?")]
    [InlineData("quartz: 0 0 0 ? * 0", "from 1 to 7")]
    [InlineData("crontab: 0 5-2 * * *", "ends before it begins")]
    [InlineData("crontab: */0 * * * *", "step of the minute")]
    [InlineData("spring: 0 0 * * *", "6 fields")]
    [InlineData("eventbridge: 0 9 * * ?", "the year last")]
    [InlineData("quartz: 0 0 9 ? * MONDAY-FRIDAY", "'MONDAY'")]
    [InlineData("taier: 0 0 0 * * ?", "quartz (also for Taier")]
    [InlineData("CRON_TZ=Mars/Base @daily", "no time zone 'Mars/Base'")]
    [InlineData("@every 5", "such as 90s")]
    [InlineData("@every 0s", "from 1ms")]
    [InlineData("61 * * * *", "Minutes")]
    [InlineData("H * * * *", "H is not supported")]
    [InlineData("0 0 30 2 *", "no date")]
    [InlineData("@reboot", "@reboot")]
    public void Invalid_expression_names_the_cause(string cron, string cause) =>
        Assert.Contains(cause, Assert.Throws<FormatException>(() => CronSchedule.Parse(cron)).Message, StringComparison.Ordinal);

    [Fact]
    public void Random_expressions_are_rejected_or_have_ticks()
    {
        var random = new Random(1);
        string[] fields =
            ["*", "*", "*", "?", "0", "1", "7", "31", "L", "LW", "5L", "2#5", "*/0", "*/9", "5-2", "1,", "@", "é", "H"];
        for (int i = 0; i < 1000; i++)
        {
            string cron = string.Join(' ', random.GetItems(fields.AsSpan(0, random.Next(4, fields.Length + 1)), random.Next(5, 7)));
            foreach (string dialect in (string[])["", "crontab: ", "quartz: ", "spring: ", "eventbridge: "])
            {
                var failure = Record.Exception(
                    () => Assert.True(CronSchedule.Parse(dialect + cron, s_berlin).Next(At("00:00")) > At("00:00")));
                Assert.True(failure is null or FormatException, $"{dialect}{cron}: {failure}");
            }
        }
    }

    [Fact]
    public async Task Damaged_znodes_are_rejected_or_usable()
    {
        await using var unused = new CoordinationClient(
            new CoordinationClientOptions { ConnectionString = $"127.0.0.1:{FreePort.Take()}" });
        var job = new DistributedJob(unused, "/job", JobSchedule.Every(TimeSpan.FromHours(1)));
        var entry = new RunningTick(At("01:00"), "claim-1", "a", At("01:00"), 1, 0, TimeSpan.Zero);
        var state = JobState.StartingAfter(At("00:00")).With(entry.ToResult(JobOutcome.Failed, At("01:00"), "x")).With(entry);
        var control = new JobControl(
            false, 1, [new(At("00:00"), At("01:00"), true)], [new(At("01:00"), 1, 1, At("02:00"), "x", false)],
            [new(At("02:00"), "x", "/a", true, At("03:00"), false)], [new(At("00:00"), At("01:00"))]);
        var record = new TickRecord(
            At("00:00"), At("01:00"), 1, job.Policy,
            [
                new(At("00:00"), At("00:10"), TickState.Skipped, null, new(At("00:10"), At("00:20"))),
                new(At("00:10"), At("00:20"), TickState.Started, new(At("00:10"), 1)),
            ],
            [new(control.Runs[0], At("01:00"), 1, 0)], [At("01:00")], 0, false);
        var idle = JobState.StartingAfter(At("00:00")) with { Schedule = job.Schedule.ToString(), Next = At("01:00") };
        AssignedMember[] members = [new("a", "a", 1), new("b", "b", 2)];
        string[] texts =
        [
            JsonSerializer.Serialize(state, SchedulingJson.Default.JobState),
            JsonSerializer.Serialize(control, SchedulingJson.Default.JobControl),
            JsonSerializer.Serialize(record, SchedulingJson.Default.TickRecord),
            JsonSerializer.Serialize(
                PartitionPlanner.Plan(PartitionAssignment.Empty, members, 6, 1), SchedulingJson.Default.PartitionAssignment),
        ];
        string[] pieces = ["null", "null,", "[]", "{}", "-1", "0", "1", "9", "\"a\"", "a", ""];
        var random = new Random(1);
        int accepted = 0;
        for (int i = 0; i < 3200; i++)
        {
            string text = texts[i % texts.Length];
            int at = random.Next(text.Length - 3);
            byte[] data = Encoding.UTF8.GetBytes(text.Remove(at, random.Next(4)).Insert(at, pieces[random.Next(pieces.Length)]));
            if (JobState.TryParse(data) is { } parsed)
            {
                Use(new JobInstance(job, new TickRequest(At("01:00"))), new(parsed, default, null, []));
                accepted++;
            }
            if (JobControl.TryParse(data) is { } read)
            {
                Use(new JobInstance(job), new(idle, default, read, []) { Record = record });
                Assert.Single(JobEvaluator.StatusOf("/job", new(state, default, read, []), At("02:00")).Running);
            }
            if (TickRecord.TryParse(data) is { } ticks)
                Use(new JobInstance(job), new(idle, default, null, []) { Record = ticks });
            if (PartitionAssignment.TryParse(data) is not { } assignment)
                continue;
            var next = PartitionPlanner.Plan(assignment, members, 6, 1);
            Assert.All(next.Partitions, static both => Assert.Equal([0, 1], both.Order()));
        }
        Assert.InRange(accepted, 1, 1000);

        void Use(JobInstance instance, JobSnapshot snapshot)
        {
            snapshot = snapshot with { Record = RecordCatchUp.Apply(snapshot, []) };
            instance = instance.Observing(snapshot, At("03:00"), TimeSpan.Zero, Guid.Empty);
            var (status, step) = JobEvaluator.Evaluate(new JobInputs("/job", snapshot), instance, At("03:00"));
            Assert.Equal("/job", status.Path);
            if (step is JobStep.Write write)
                Assert.NotNull(TickRecord.TryParse(TickRecorder.Apply(job, snapshot, write, At("03:00")).Record.ToBytes()));
        }
    }

    internal static IEnumerable<DateTimeOffset> Ticks(JobSchedule schedule, DateTimeOffset after)
    {
        for (var tick = schedule.Next(after); tick is not null; tick = schedule.Next(tick.Value))
            yield return tick.Value;
    }
}
