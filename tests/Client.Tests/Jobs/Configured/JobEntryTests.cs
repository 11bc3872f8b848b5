using System.Text.RegularExpressions;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs.Configured;

/// <summary>The values of an entry, as people type and save them.</summary>
public sealed class JobEntryTests
{
    private const string Tokyo = "cron=CRON_TZ=Asia/Tokyo 0 3 * * *";

    [Fact]
    public void Entry_sets_each_option_and_rejects_damaged_values_clearly()
    {
        var expected = new DistributedJobOptions
        {
            MissedTicks = MissedTickPolicy.Skip,
            MissedAfter = TimeSpan.FromHours(2),
            Overlap = OverlapPolicy.Allow,
            MaxTakeovers = 1,
            TakeoverDelay = TimeSpan.FromSeconds(1.5),
            Retries = 2,
            RetryDelay = TimeSpan.FromMinutes(3),
            MaxRetryDelay = TimeSpan.FromDays(2),
            TimeLimit = TimeSpan.FromMinutes(4),
            StartAt = At("01:00"),
            EndAt = At("2030-01-31"),
            Slots = "warehouse",
            InitialSlots = 3,
            KeptResults = 4,
        };
        var values = typeof(DistributedJobOptions).GetProperties()
            .ToDictionary(static option => option.Name, option => option.GetValue(expected)?.ToString());
        (values["Cron"], values["DependsOn"], values["DependsOn:7"]) = ("@daily\n", "a", "b");
        (values["StartAt"], values["EndAt"]) = ("2026-01-01T02:00:00+01:00", "2030-01-31T00:00Z");
        Assert.Equal(["a", "b"], OptionsOf(values).DependsOn);
        Assert.Equal(expected, OptionsOf(values) with { DependsOn = expected.DependsOn });

        var random = new Random(1);
        foreach (string key in random.GetItems(values.Keys.ToArray(), 500))
        {
            string text = values[key] ?? "";
            text = text.Insert(random.Next(text.Length + 1), random.GetString("099:.-/ T\0é", random.Next(1, 12)));
            var failure = Record.Exception(() => OptionsOf(new(values) { [key] = text }));
            Assert.True(failure is null or FormatException, $"{key}={text}");
        }
    }

    [Theory]
    [InlineData("cron=\uFEFF0 3 * * *\r\n", "cron=0 3 * * *")]
    [InlineData("cron=\"0 3 * * *\" # nightly", "cron=0 3 * * *")]
    [InlineData("cron=0 9 * * MON#1 # monthly", "cron=0 9 * * MON#1")]
    [InlineData("cron=CRON_TZ=Tokyo Standard Time 0 3 * * *", "cron=CRON_TZ=\"Tokyo Standard Time\" 0 3 * * *")]
    [InlineData("cron=CRON_TZ='Asia/Tokyo' 0 3 * * *", Tokyo)]
    [InlineData("retries=\uFEFF\"3\"\n", "retries=3")]
    [InlineData("timeLimit=1h30m", "timeLimit=01:30:00")]
    [InlineData("timeLimit=2 days", "timeLimit=2.00:00:00")]
    [InlineData("missedTicks=run-all", "missedTicks=RunAll")]
    [InlineData("startAt=2030-01-31 8:00:00", "startAt=2030-01-31T08:00Z")]
    [InlineData("startAt=2030-01-31 08:00:00 UTC", "startAt=2030-01-31T08:00Z")]
    [InlineData("startAt=2030-01-31 09:00 +01:00", "startAt=2030-01-31T08:00Z")]
    [InlineData("endAt=9999-12-31", "endAt=9999-12-31T00:00Z")]
    public void Typed_value_means_the_same_as_its_plain_form(string typed, string plain)
    {
        var (actual, expected) = (Parse("cron=@daily", typed), Parse("cron=@daily", plain));
        Assert.Equal((expected.Schedule.ToString(), expected.Options), (actual.Schedule.ToString(), actual.Options));
    }

    [Theory]
    [InlineData("cron=0 3 * * * Europe/Berlin", "with CRON_TZ=Europe/Berlin")]
    [InlineData("retries=-1", "retries is '-1'")]
    public void Error_is_one_line_in_the_terms_of_the_entry(string setting, string expected)
    {
        string message = Assert.Throws<FormatException>(() => Parse("cron=@daily", setting)).Message;
        Assert.Contains(expected, message);
        Assert.DoesNotMatch("\n|Parameter", message);
    }

    [Theory]
    [InlineData("timeLimit=30")]
    [InlineData("timeLimit=5:00")]
    [InlineData("timeLimit=24:00:00")]
    [InlineData("timeLimit=1M")]
    [InlineData("timeLimit=99999999999999999999d")]
    [InlineData("startAt=01/02/2030")]
    [InlineData("startAt=today")]
    [InlineData("cron=CRON_TZ=CST 0 3 * * *")]
    [InlineData("cron=CRON_TZ=GMT+8 0 3 * * *")]
    [InlineData("cron=0 3 * * * # first\n0 4 * * *")]
    public void Ambiguous_value_is_rejected(string pair) => Assert.Throws<FormatException>(() => Parse("cron=@daily", pair));

    [Theory]
    [InlineData(Tokyo, "2030-01-30 15:00", "2030-01-31 14:59:59.999")]
    [InlineData("cron=@daily", "2030-01-31 00:00", "2030-01-31 23:59:59.999")]
    public void Date_is_a_whole_day_in_the_zone_of_the_job(string cron, string first, string last)
    {
        var options = Parse(cron, "startAt=2030-01-31", "endAt=2030-1-31").Options;
        Assert.Equal((At(first), At(last)), (options.StartAt, options.EndAt));
    }

    [Fact]
    public void Time_without_offset_is_rejected_if_its_zone_changes_the_ticks()
    {
        Assert.Equal(At("2030-01-31 16:00"), Parse(Tokyo, "startAt=2030-01-31T16:00").Options.StartAt);
        Assert.Equal(At("2020-01-31 20:00"), Parse(Tokyo, "startAt=2020-01-31T20:00").Options.StartAt);
        string message = Assert.Throws<FormatException>(() => Parse(Tokyo, "startAt=2030-01-31T20:00")).Message;
        var advised = Regex.Matches(message, @"(\S+) for ").Select(static time => Parse(Tokyo, $"startAt={time.Groups[1]}"));
        Assert.Equal([At("2030-01-31 11:00"), At("2030-01-31 20:00")], advised.Select(static job => job.Options.StartAt!.Value));
    }

    [Theory]
    [InlineData("enabled=false", "coordination job pause")]
    [InlineData("tz=Asia/Tokyo", "CRON_TZ=")]
    [InlineData("time_zone=Asia/Tokyo", "CRON_TZ=")]
    [InlineData("timeZone=Europe/Berlin", "the zone in Cron decides")]
    [InlineData("={ \"cron\": \"@daily\" }", "one JSON document")]
    [InlineData("table=orders", null)]
    [InlineData("timeoutSeconds=3", null)]
    [InlineData("timeZone=Asia/Tokyo", null)]
    [InlineData("parameters:enabled=true", null)]
    public void Parameter_that_looks_like_an_option_has_a_warning(string pair, string? advice)
    {
        Assert.Equal(Parse(Tokyo).Options, Parse(Tokyo, pair).Options);
        var warnings = EntryOf(Tokyo, pair).Warnings;
        if (advice is null)
            Assert.Empty(warnings);
        else
            Assert.Contains(advice, Assert.Single(warnings));
    }

    [Theory]
    [InlineData("retry", "3")]
    [InlineData("retires", "3")]
    [InlineData("retry_delay", "5m")]
    [InlineData("timeLimit ", "5m")]
    [InlineData("timeout", "5m")]
    [InlineData("missedTick", "Skip")]
    [InlineData("endDate", "2030-01-31")]
    public void Option_that_a_warning_names_takes_the_value(string key, string value)
    {
        string option = Assert.Single(EntryOf(Tokyo, $"{key}={value}").Warnings).Split(' ')[^1];
        Assert.Empty(EntryOf(Tokyo, $"{option}={value}").Warnings);
        Assert.NotEqual(Parse(Tokyo).Options, Parse(Tokyo, $"{option}={value}").Options);
    }

    private static JobEntry EntryOf(params string[] pairs)
    {
        var values = LayerEntry.NewValues();
        foreach (string[] pair in pairs.Select(static pair => pair.Split('=', 2)))
            values[pair[0]] = pair[1];
        return new JobEntry("job", values);
    }

    private static RecurringJobRegistration Parse(params string[] pairs) =>
        EntryOf(pairs).Parse(typeof(object), new(), At("00:00"));

    private static DistributedJobOptions OptionsOf(Dictionary<string, string?> values) =>
        new JobEntry("job", values).Parse(typeof(object), new() { DependsOn = ["replaced"] }, At("00:00")).Options;
}
