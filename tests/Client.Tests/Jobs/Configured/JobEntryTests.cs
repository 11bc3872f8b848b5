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
    [InlineData("startDate=2030-01-31", "the option is StartAt")]
    [InlineData("enabled=true", null)]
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
    [InlineData("Disabled=true", "the option is Enabled")]
    [InlineData("paused=", "the option is Enabled")]
    [InlineData("Inactive=true", "the option is Enabled")]
    [InlineData("is_enabled=false", "the option is Enabled")]
    [InlineData("enable=false", "the option is Enabled")]
    [InlineData("enabeld=false", "the option is Enabled")]
    [InlineData("active=false", "the option is Enabled")]
    [InlineData("enabled=off", "true or false")]
    [InlineData("enabled:value=false", "takes one value")]
    [InlineData("Dependencies:0=extract", "the option is DependsOn")]
    [InlineData("depends_on=extract", "the option is DependsOn")]
    [InlineData("dependOn=extract", "the option is DependsOn")]
    [InlineData("tz=Asia/Tokyo", "CRON_TZ=")]
    [InlineData("time_zone=Asia/Tokyo", "CRON_TZ=")]
    public void Key_that_should_keep_the_job_from_running_is_an_error(string pair, string advice)
    {
        Assert.Contains(advice, Assert.Throws<FormatException>(() => Parse("cron=@daily", pair)).Message);
        Assert.Empty(EntryOf("cron=@daily", pair).Warnings);
        Assert.False(EntryOf("cron=@daily", pair).IsDisabled);
    }

    [Theory]
    [InlineData("retry", "3")]
    [InlineData("retires", "3")]
    [InlineData("retry_delay", "5m")]
    [InlineData("timeLimit ", "5m")]
    [InlineData("timeout", "5m")]
    [InlineData("missedTick", "Skip")]
    [InlineData("startDate", "2030-01-31")]
    [InlineData("endDate", "2030-01-31")]
    public void Option_that_a_warning_names_takes_the_value(string key, string value)
    {
        string option = Assert.Single(EntryOf(Tokyo, $"{key}={value}").Warnings).Split(' ')[^1];
        Assert.Empty(EntryOf(Tokyo, $"{option}={value}").Warnings);
        Assert.NotEqual(Parse(Tokyo).Options, Parse(Tokyo, $"{option}={value}").Options);
    }

    // An entry has its settings between bars. In the corrected one, $1 is the text that the message advises.
    [Theory]
    [InlineData("cron=0 3 * * * Europe/Berlin", @"begin Cron with (\S+), instead", "cron=$1 0 3 * * *", "02:00")]
    [InlineData("cron=\"0 3 * * * UTC\" # nightly", @"begin Cron with (\S+), instead", "cron=$1 0 3 * * *", "03:00")]
    [InlineData("cron=@daily|timeZone=Asia/Tokyo", "begin Cron with (.+)", "cron=$1 @daily|timeZone=Asia/Tokyo", "15:00")]
    [InlineData("cron=@daily|timeZone=Tokyo Standard Time", "with (.+)", "cron=$1 @daily|timeZone=Tokyo Standard Time", "15:00")]
    [InlineData("cron=@daily|tz=Asia/Tokyo", @"delete it, and begin Cron with (\S+)", "cron=$1Asia/Tokyo @daily", "15:00")]
    [InlineData("cron=@hourly|active=true", @"the option is (\w+)", "cron=@hourly|$1=true", "01:00")]
    [InlineData("cron=@every 1M", @"write (\w),", "cron=@every 1$1", "00:01")]
    [InlineData("cron=@every 1M", @"a schedule such as (\S+)", "cron=$1", "2026-02-01")]
    [InlineData("cron=@every hour", @"such as (\S+)", "cron=@every $1", "00:01:30")]
    [InlineData("cron=@every hour", @"such as \S+ or (\S+)", "cron=@every $1", "01:30")]
    [InlineData("schedule=@hourly", @"the option is (\w+)", "$1=@hourly", "01:00")]
    [InlineData("=@hourly", @"(\w+) is missing; it is a key below the entry", "$1=@hourly", "01:00")]
    [InlineData("={ \"cron\": \"@hourly\" }", @"replace it with a key for each setting, such as (\w+)", "$1=@hourly", "01:00")]
    [InlineData("cron=@hourly|retries:0=1", @"(\w+) takes one value", "cron=@hourly|$1=1", "01:00")]
    [InlineData("cron=0 0 9 ? * 2", "before it: .*'(quartz:)'", "cron=$1 0 0 9 ? * 2", "2026-01-05 09:00")]
    [InlineData("cron=0 0 9 ? * 2", "before it: .*'(spring:)'", "cron=$1 0 0 9 ? * 2", "2026-01-06 09:00")]
    [InlineData("cron=0 0 9 ? * 2", @"'(\S+)' keeps the first", "cron=$1 0 0 9 ? * 2", "2026-01-06 09:00")]
    [InlineData("cron=15 10 1-7 * 0", "before it: '(crontab:)'", "cron=$1 15 10 1-7 * 0", "10:15")]
    [InlineData("cron=0 9 * * ? *", @"put '(\S+)' before it", "cron=$1 0 9 * * ? *", "09:00")]
    [InlineData("cron=0 9 */2 * 1", @"Put '(\S+)' before it", "cron=$1 0 9 */2 * 1", "2026-01-05 09:00")]
    [InlineData("cron=0 9 */2 * 1", @"with a range, such as (\S+)", "cron=crontab: 0 9 $1 * 1", "09:00")]
    [InlineData("cron=quartz: 0 0 9 1 FEB/6 ?", "List the months", "cron=quartz: 0 0 9 1 FEB,AUG ?", "2026-02-01 09:00")]
    public void Entry_has_no_problem_after_the_advised_correction(string entry, string advice, string corrected, string firstTick)
    {
        string problems = string.Join('\n', ProblemsOf(entry.Split('|')));
        Assert.Matches(advice, problems);

        string[] settings = Regex.Match(problems, advice).Result(corrected).Split('|');

        Assert.Empty(ProblemsOf(settings));
        Assert.Equal(At(firstTick), Parse(settings).Schedule.GetNextTick(At("00:00")));
    }

    [Theory]
    [InlineData("timeLimit=30", "(?:such as|,| or) ('.+'|[^ ,]+)", "timeLimit=$1", 5)]
    [InlineData("timeLimit=1M", @" (\w) for ", "timeLimit=1$1", 2)]
    [InlineData("startAt=today", "such as ([^ ,]+)", "startAt=$1", 2)]
    [InlineData("overlap=1", @"(?:one of|,) (\w+)", "overlap=$1", 3)]
    public void Each_value_that_an_error_offers_is_accepted(string setting, string advice, string corrected, int offers)
    {
        string error = Assert.Single(ProblemsOf(Tokyo, setting));
        var accepted = Regex.Matches(error, advice).Select(offer => Parse(Tokyo, offer.Result(corrected)).Options);
        Assert.Equal(offers, accepted.Distinct().Count());
    }

    private static List<string> ProblemsOf(params string[] pairs)
    {
        List<string> problems = [.. EntryOf(pairs).Warnings];
        try
        {
            if (Parse(pairs).Schedule.Warning is { } warning)
                problems.Add(warning);
        }
        catch (FormatException error)
        {
            problems.Add(error.Message);
        }
        return problems;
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
