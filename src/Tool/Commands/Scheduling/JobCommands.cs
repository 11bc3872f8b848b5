using System.CommandLine;
using System.Globalization;
using Coordination.Client.Recipes;
using Coordination.Inspection;
using Coordination.Inspection.Scheduling;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Scheduling;

/// <summary><c>job</c>: operates a recurring job, and lists its results.</summary>
internal static class JobCommands
{
    private static readonly Option<bool> s_withDependents =
        new("--dependents") { Description = "also run the ticks of other jobs again that depend on this one" };

    private static readonly Option<string?> s_searchRoot =
        new("--below") { Description = "search for dependent jobs only in this subtree [default: /]", HelpName = "PATH" };

    private static readonly Option<bool> s_isConfirmed = new("--yes", "-y") { Description = "do not ask before a large fill" };

    public static Command Create() => new("job", "Pause, run or cancel a recurring job, or list its results.")
    {
        Create("pause", "Start no further ticks of the schedule."),
        Create("resume", "End a pause. Its ticks run or are skipped like other late ones."),
        Create("run", "Request a run now."),
        Create("rerun", "Request another run of a tick that has ended.", Time("TICK", "the tick, as 'job results' shows it")),
        Create("force", "Run a tick without waiting for its dependencies.", Time("TICK", "a tick that waits or has ended")),
        Create(
            "mark", "Mark a tick, or each tick in a range, as succeeded.", Time("TICK", "the tick, or the earliest time"),
            Time("TO", "the latest time or date of a range", ArgumentArity.ZeroOrOne)),
        Create(
            "fill", "Request a run of each tick in a past range.", Time("FROM", "the earliest time or date"),
            Time("TO", "the latest time, or a date in the job's time zone, which includes that day")),
        Create(
            "cancel", "Cancel the ticks that run or wait, and the requested runs.",
            Time("TICK", "only this tick", ArgumentArity.ZeroOrOne)),
        CreateResults(),
        CreatePeriods(),
    };

    private static Argument<string> CreatePath() => PathArgument.Create("the path of the job", "The root is not a job.");

    private static Argument<string?> Time(string name, string description, ArgumentArity? arity = null) =>
        new(name) { Description = description, Arity = arity ?? ArgumentArity.ExactlyOne };

    private static Command Create(string action, string description, params Argument<string?>[] times)
    {
        var path = CreatePath();
        var command = new Command(action, description) { path };
        Array.ForEach(times, command.Arguments.Add);
        Option[] options = action switch { "rerun" => [s_withDependents, s_searchRoot], "fill" => [s_isConfirmed], _ => [] };
        Array.ForEach(options, command.Options.Add);
        CommandScope.SetAction(command, async scope =>
        {
            string?[] given = Array.ConvertAll(times, scope.Arguments.GetValue);
            // An unset variable in a script must not cancel all runs.
            if (given.Contains(""))
                throw new ToolException(ExitCode.Usage, "a time is empty");
            var request = given is [{ } from, { } to] ? new JobCommand(action, From: from, To: to)
                : new JobCommand(action, given.FirstOrDefault() ?? "");
            await SendAsync(scope, scope.Arguments.GetValue(path)!, request);
        });
        return command;
    }

    private static async Task SendAsync(CommandScope scope, string path, JobCommand request)
    {
        bool withDependents = scope.Arguments.GetValue(s_withDependents);
        string? root = scope.Arguments.GetValue(s_searchRoot);
        if (root is not null && !(withDependents && root.StartsWith('/')))
            throw new ToolException(ExitCode.Usage, "--below needs --dependents, and a path that begins with a slash");
        request = request with
        {
            Action = withDependents ? "rerun-dependents" : request.Action,
            LocalZone = TimeZoneInfo.Local,
            SearchRoot = root ?? "/",
            ConfirmFill = fill => ConfirmFillAsync(scope, fill),
        };
        request.Check();
        var result = await ExplainAsync(request.SendAsync(await scope.ConnectAsync(), path, scope.CancellationToken));
        if (result.Unchanged is { } unchanged)
            Messages.Hint($"Nothing has changed: {unchanged}.");
        var runs = result.Runs.Select(static run => new DependentJson(
            run.Path, new RequestedJson(SchedulingCommands.Time(run.First), SchedulingCommands.Time(run.Last)))).ToList();
        if (scope.IsJson)
        {
            JsonOutput.Write(new JobCommandJson(path, request.Action, runs.FirstOrDefault()?.Requested, runs.Skip(1)));
            return;
        }
        if (result.Marked is { } marked)
            WriteMarked(marked);
        using var output = StandardOutput.OpenText();
        foreach (var (name, range) in runs)
            output.WriteLine(SchedulingCommands.Describe(range) + (withDependents ? $" of {Printable.Line(name)}" : ""));
        if (result.FailedTick is { } failed)
        {
            Messages.Warning(
                "this run does not replace the failed tick; if other jobs wait for that, use: "
                + $"coordination job rerun {Printable.Line(path)} {SchedulingCommands.Time(failed)} --dependents");
        }
    }

    private static void WriteMarked(JobPeriod period)
    {
        string end = period.Until == DateTimeOffset.MaxValue ? "and all later time"
            : $"until {SchedulingCommands.Time(period.Until)}";
        using var output = StandardOutput.OpenText();
        output.WriteLine($"marked {SchedulingCommands.Time(period.From)} {end}");
    }

    private static async Task ConfirmFillAsync(CommandScope scope, LargeFill fill)
    {
        Messages.Warning($"the range has {(fill.IsMinimum ? "at least " : "")}{fill.Ticks} ticks");
        bool isScript = scope.IsJson
            || ToolHost.Current is not { IsInputRedirected: false, IsOutputRedirected: false, IsErrorRedirected: false };
        if (!isScript && !scope.Arguments.GetValue(s_isConfirmed))
            await Confirmation.AskAsync("Run all of them?", scope.CancellationToken);
    }

    private static Command CreatePeriods()
    {
        var path = CreatePath();
        var command = new Command("periods", "List the states of all past ticks of a job, merged into periods.") { path };
        CommandScope.SetAction(command, async scope =>
        {
            var job = new DistributedJobController(await scope.ConnectAsync(isReadOnly: true), scope.Arguments.GetValue(path)!);
            var status = await ExplainAsync(job.GetStatusAsync(scope.CancellationToken));
            if (status.ForgottenPeriods > 0)
                Messages.Warning($"{status.ForgottenPeriods} older periods without a success are no longer known");
            var periods = status.Periods.Select(static one => new JobPeriodJson(
                SchedulingCommands.Time(one.From), one.Until == DateTimeOffset.MaxValue ? null : SchedulingCommands.Time(one.Until),
                one.State.ToString().ToLowerInvariant()));
            if (scope.IsJson)
            {
                JsonOutput.WriteList(periods);
                return;
            }
            var table = new ConsoleTable("FROM", "UNTIL", "STATE");
            foreach (var period in periods)
                table.Add(period.From, period.Until ?? "-", period.State);
            table.Write();
        });
        return command;
    }

    private static Command CreateResults()
    {
        var path = CreatePath();
        var command = new Command("results", "List the kept results and failures of a job, oldest tick first.") { path };
        CommandScope.SetAction(command, async scope =>
        {
            var job = new DistributedJobController(await scope.ConnectAsync(isReadOnly: true), scope.Arguments.GetValue(path)!);
            var results = (await ExplainAsync(job.GetResultsAsync(scope.CancellationToken))).Select(SchedulingCommands.ToJson);
            if (scope.IsJson)
            {
                JsonOutput.WriteList(results);
                return;
            }
            var table = new ConsoleTable("TICK", "RUN", "OWNER", "#ATTEMPTS", "FINISHED", "RESULT");
            foreach (var result in results)
            {
                string outcome = result.Outcome + (result.FirstTick == result.Tick ? "" : $" from {result.FirstTick}");
                table.Add(
                    result.Tick, result.Run == 0 ? "-" : result.Run.ToString(CultureInfo.InvariantCulture), result.Owner ?? "-",
                    result.Attempts.ToString(CultureInfo.InvariantCulture), result.Finished,
                    result.Message is null ? outcome : $"{outcome}: {result.Message}");
            }
            table.Write();
        });
        return command;
    }

    private static async Task<T> ExplainAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (Exception exception) when (exception is InvalidDataException or InvalidOperationException)
        {
            throw new ToolException(ExitCode.ConditionFailed, exception.Message);
        }
    }
}
