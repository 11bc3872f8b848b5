using System.CommandLine;
using System.Globalization;
using Coordination.Client.Recipes;
using Coordination.Inspection.Scheduling;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Coordinating;

/// <summary><c>job</c>: operates a recurring job, and lists its results.</summary>
internal static class JobCommands
{
    public static Command Create() => new("job", "Pause, run or cancel a recurring job, or list its results.")
    {
        Create("pause", "Start no further ticks of the schedule."),
        Create("resume", "End a pause. Its ticks run or are skipped like other late ones."),
        Create("run", "Request a run now."),
        Create("rerun", "Request another run of a tick that has a result.", Time("TICK", "the tick, as 'job results' shows it")),
        Create(
            "fill", "Request a run of each tick in a past range.", Time("FROM", "the earliest time"),
            Time("TO", "the latest time")),
        Create(
            "cancel", "Cancel the ticks that run or wait, and the requested runs.",
            Time("TICK", "only this tick", ArgumentArity.ZeroOrOne)),
        CreateResults(),
    };

    private static Argument<string> CreatePath() => PathArgument.Create("the path of the job", "The root is not a job.");

    private static Argument<string?> Time(string name, string description, ArgumentArity? arity = null) =>
        new(name) { Description = description, Arity = arity ?? ArgumentArity.ExactlyOne };

    private static Command Create(string action, string description, params Argument<string?>[] times)
    {
        var path = CreatePath();
        var command = new Command(action, description) { path };
        Array.ForEach(times, command.Arguments.Add);
        CommandScope.SetAction(command, async scope =>
        {
            string?[] given = Array.ConvertAll(times, scope.Arguments.GetValue);
            // An unset variable in a script must not cancel all runs.
            if (given.Contains(""))
                throw new ToolException(ExitCode.Usage, "a time is empty");
            var request = given is [{ } from, { } to] ? new JobCommand(action, From: from, To: to)
                : new JobCommand(action, given.FirstOrDefault() ?? "");
            var call = (request with { LocalZone = TimeZoneInfo.Local }).Parse();
            var job = new DistributedJobController(await scope.ConnectAsync(), scope.Arguments.GetValue(path)!);
            var range = await ExplainAsync(call(job, scope.CancellationToken));
            var requested = range is var (first, last)
                ? new RequestedJson(SchedulingCommands.Time(first), SchedulingCommands.Time(last)) : null;
            if (scope.IsJson)
            {
                JsonOutput.Write(new JobCommandJson(scope.Arguments.GetValue(path)!, action, requested));
            }
            else if (requested is not null)
            {
                using var output = StandardOutput.OpenText();
                output.WriteLine(SchedulingCommands.Describe(requested));
            }
        });
        return command;
    }

    private static Command CreateResults()
    {
        var path = CreatePath();
        var command = new Command("results", "List the kept results of a job, oldest tick first.") { path };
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
