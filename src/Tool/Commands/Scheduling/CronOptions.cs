using System.CommandLine;
using Coordination.Client.Recipes;
using Coordination.Inspection.Scheduling;
using Coordination.Protocol;
using Coordination.Tool.Commands.Locking;

namespace Coordination.Tool.Commands.Scheduling;

/// <summary>The options of <c>cron</c> that become <see cref="DistributedJobOptions"/>.</summary>
internal sealed class CronOptions
{
    private const int MaxMissedAfter = 366 * 24 * 60 * 60;

    private static readonly double s_maxDelay = DistributedJobOptions.MaxDelay.TotalSeconds;

    private readonly Option<string> _missed = Choice("--missed", "which missed ticks to run", "latest", "all", "skip");
    private readonly Option<double> _missedAfter = DurationOption.Create(
        "--missed-after", "how late a tick can start before it counts as missed", 1, 60.0, MaxMissedAfter);

    private readonly Option<string> _overlap = Choice("--overlap", "what a tick does while an earlier one runs", "wait", "skip");
    private readonly Option<int> _retries =
        new("--retries") { Description = "how often a failed tick starts again", HelpName = "N" };

    private readonly Option<double> _retryDelay = DurationOption.Create(
        "--retry-delay", "the time before the first retry; it doubles up to an hour", 0, 10, s_maxDelay);

    private readonly Option<double?> _timeLimit =
        DurationOption.CreateOptional("--time-limit", "stop the program after this time, as a failure", 0.001, s_maxDelay);

    private readonly Option<string?> _start = new("--start") { Description = "run no ticks before this time", HelpName = "TIME" };
    private readonly Option<string?> _end = new("--end") { Description = "run no ticks after this time", HelpName = "TIME" };
    private readonly Option<string[]> _dependsOn = new("--depends-on")
    {
        Description = "wait for the success of this job: a path, or the name of a sibling; may be repeated",
        HelpName = "JOB",
    };

    private readonly Option<string?> _slots =
        new("--slots") { Description = "need one of these slots: a path, or a name below /job-slots", HelpName = "NAME" };

    private readonly Option<int> _initialSlots = new("--initial-slots")
    {
        Description = "the number of slots if they do not exist yet",
        HelpName = "N",
        DefaultValueFactory = static _ => 1,
    };

    private readonly Option<int> _kept = new("--kept-results")
    {
        Description = "how many results of the schedule remain",
        HelpName = "N",
        DefaultValueFactory = static _ => new DistributedJobOptions().KeptResults,
    };

    private readonly Option<string> _name = HoldCommand.CreateNameOption();

    public Option[] All =>
    [
        _missed, _missedAfter, _overlap, _retries, _retryDelay, _timeLimit, _start, _end, _dependsOn, _slots, _initialSlots, _kept,
        _name,
    ];

    /// <exception cref="ToolException">A value is invalid.</exception>
    public DistributedJobOptions Read(ParseResult arguments)
    {
        var options = new DistributedJobOptions
        {
            MissedAfter = TimeSpan.FromSeconds(arguments.GetValue(_missedAfter)),
            Overlap = arguments.GetValue(_overlap) == "skip" ? OverlapPolicy.Skip : OverlapPolicy.Wait,
            RetryDelay = TimeSpan.FromSeconds(arguments.GetValue(_retryDelay)),
            TimeLimit = arguments.GetValue(_timeLimit) is { } limit ? TimeSpan.FromSeconds(limit) : null,
            StartAt = ReadTime(_start),
            EndAt = ReadTime(_end),
        };
        // A job reports its skipped ticks unless the user has chosen a policy.
        if (arguments.GetResult(_missed) is { Implicit: false })
            options = options with { MissedTicks = PolicyOf(arguments.GetValue(_missed)) };
        if (options.StartAt > options.EndAt)
            throw new ToolException(ExitCode.Usage, "--end is before --start");
        if (arguments.GetResult(_initialSlots) is { Implicit: false } && arguments.GetValue(_slots) is null)
            throw new ToolException(ExitCode.Usage, "--initial-slots needs --slots");
        Set(_name, "from 1 to 256 characters", name => options with { InstanceName = name ?? ClientNames.Instance });
        Set(_retries, "a number from 0", retries => options with { Retries = retries });
        Set(_dependsOn, "the path or the name of a job, up to 100 times", jobs => options with { DependsOn = jobs! });
        Set(_slots, "a name or a path", slots => options with { Slots = slots });
        Set(_initialSlots, "a number from 0", count => options with { InitialSlots = count });
        Set(_kept, "a number from 1 to 10000", count => options with { KeptResults = count });
        return options;

        DateTimeOffset? ReadTime(Option<string?> option)
        {
            if (arguments.GetValue(option) is not { } text)
                return null;
            JobCommand.ExpectZone(text, TimeZoneInfo.Local);
            return JobCommand.TimeOf(option.Name, text, TimeZoneInfo.Local);
        }

        void Set<T>(Option<T> option, string needs, Func<T?, DistributedJobOptions> change)
        {
            try
            {
                options = change(arguments.GetValue(option));
            }
            catch (ArgumentException)
            {
                throw new ToolException(ExitCode.Usage, $"{option.Name} needs {needs}");
            }
        }
    }

    private static MissedTickPolicy PolicyOf(string? name) => name switch
    {
        "all" => MissedTickPolicy.RunAll,
        "skip" => MissedTickPolicy.Skip,
        _ => MissedTickPolicy.RunLatest,
    };

    private static Option<string> Choice(string name, string description, params string[] values) =>
        new Option<string>(name) { Description = description, DefaultValueFactory = _ => values[0] }.AcceptOnlyFromAmong(values);
}
