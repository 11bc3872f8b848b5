using System.CommandLine;
using System.Globalization;
using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Protocol;
using Coordination.Tool.Commands.Coordinating.Programs;
using Coordination.Tool.Output;
using Microsoft.Extensions.Logging;

namespace Coordination.Tool.Commands.Coordinating;

/// <summary><c>cron</c>: runs a program at each tick of a schedule, on one of the machines that run the command.</summary>
internal sealed class CronCommand
{
    private const int MaxMissedAfter = 366 * 24 * 60 * 60;

    private readonly Argument<string> _path = PathArgument.Create(
        "the path of the job; created if it is missing", "The root cannot be a job; give the PATH of another znode.");

    private readonly ScheduleArguments _schedule = new();
    private readonly Argument<string[]> _program = HoldCommand.CreateProgramArgument();
    private readonly Option<string> _missed = Choice("--missed", "which missed ticks to run", "latest", "all", "skip");
    private readonly Option<double> _missedAfter = DurationOption.Create(
        "--missed-after", "how late a tick can start before it counts as missed", 1, 60.0, MaxMissedAfter);

    private readonly Option<string> _overlap = Choice("--overlap", "what a tick does while an earlier one runs", "wait", "skip");
    private readonly Option<double> _grace = HoldCommand.CreateGraceOption("claim of the tick");
    private readonly Option<string> _name = HoldCommand.CreateNameOption();

    public static Command Create()
    {
        var cron = new CronCommand();
        var command = new Command("cron", "Run a program at each tick of a schedule, on one of the machines that run this command.")
        {
            cron._path, cron._schedule.Expression, cron._program, cron._schedule.TimeZone, cron._missed, cron._missedAfter,
            cron._overlap, cron._grace, cron._name,
        };
        CommandScope.SetAction(command, cron.RunAsync);
        return command;
    }

    private static Option<string> Choice(string name, string description, params string[] values) =>
        new Option<string>(name) { Description = description, DefaultValueFactory = _ => values[0] }.AcceptOnlyFromAmong(values);

    private async Task RunAsync(CommandScope scope)
    {
        var arguments = scope.Arguments;
        var grace = TimeSpan.FromSeconds(arguments.GetValue(_grace));
        var schedule = _schedule.Read(arguments);
        var options = ReadOptions(arguments) with { TakeoverDelay = grace + GuardedProgram.MaxKillTime };
        var program = UserProgram.Find(arguments.GetValue(_program)!);
        var job = new DistributedJob(await WaitForServerAsync(scope), arguments.GetValue(_path)!, schedule, options);
        try
        {
            await job.RunAsync((tick, _) => RunTickAsync(tick, program, grace, scope.CancellationToken), scope.CancellationToken);
        }
        catch (InvalidDataException exception)
        {
            throw new ToolException(ExitCode.ConditionFailed, exception.Message);
        }
    }

    private static async Task RunTickAsync(JobTick tick, UserProgram program, TimeSpan grace, CancellationToken cancellationToken)
    {
        Dictionary<string, string> variables = new()
        {
            [HoldCommand.TokenVariable] = tick.FencingToken.ToString(CultureInfo.InvariantCulture),
            ["COORDINATION_TICK"] = ZnodeText.Time(tick.Time.ToUnixTimeMilliseconds()),
            ["COORDINATION_ATTEMPT"] = tick.Attempt.ToString(CultureInfo.InvariantCulture),
        };
        int exitCode = await new GuardedProgram(program.Name, () => program.Start(variables), grace)
            .RunAsync(tick.LostToken, cancellationToken) ?? throw new OperationCanceledException(tick.LostToken);
        if (exitCode != 0)
            throw new ToolException(exitCode, FormattableString.Invariant($"exit code {exitCode}"));
    }

    // The servers can start after this command, as after a power failure.
    private static async Task<CoordinationClient> WaitForServerAsync(CommandScope scope)
    {
        for (bool hasWarned = false; ; hasWarned = true)
        {
            try
            {
                return await scope.ConnectAsync();
            }
            catch (ConnectionLossException failure)
            {
                if (!hasWarned)
                    Messages.Warning($"waiting for a server: {failure.Message}");
            }
        }
    }

    private DistributedJobOptions ReadOptions(ParseResult arguments)
    {
        try
        {
            return new DistributedJobOptions
            {
                InstanceName = arguments.GetValue(_name) ?? ClientNames.Instance,
                MissedTicks = arguments.GetValue(_missed) switch
                {
                    "all" => MissedTickPolicy.RunAll,
                    "skip" => MissedTickPolicy.Skip,
                    _ => MissedTickPolicy.RunLatest,
                },
                MissedAfter = TimeSpan.FromSeconds(arguments.GetValue(_missedAfter)),
                Overlap = arguments.GetValue(_overlap) == "skip" ? OverlapPolicy.Skip : OverlapPolicy.Wait,
                Logger = new WarningLogger(),
            };
        }
        catch (ArgumentException)
        {
            throw new ToolException(ExitCode.Usage, "--name needs from 1 to 256 characters");
        }
    }

    private sealed class WarningLogger : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Messages.Warning(formatter(state, null) + (exception is null ? "" : $": {exception.Message}"));
    }
}
