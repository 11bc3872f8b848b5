using System.CommandLine;
using System.Globalization;
using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Tool.Commands.Locking;
using Coordination.Tool.Commands.Programs;
using Coordination.Tool.Output;
using Microsoft.Extensions.Logging;

namespace Coordination.Tool.Commands.Scheduling;

/// <summary><c>cron</c>: runs a program at each tick of a schedule, on one of the machines that run the command.</summary>
internal sealed class CronCommand
{
    private readonly Argument<string> _path = PathArgument.Create(
        "the path of the job; created if it is missing", "The root cannot be a job; give the PATH of another znode.");

    private readonly ScheduleArguments _schedule = new();
    private readonly Argument<string[]> _program = HoldCommand.CreateProgramArgument();
    private readonly CronOptions _options = new();
    private readonly Option<double> _grace = HoldCommand.CreateGraceOption("claim of the tick");

    public static Command Create()
    {
        var cron = new CronCommand();
        var command = new Command("cron", "Run a program at each tick of a schedule, on one of the machines that run this command.")
        {
            cron._path, cron._schedule.Expression, cron._program, cron._schedule.TimeZone, cron._grace,
        };
        Array.ForEach(cron._options.All, command.Options.Add);
        CommandScope.SetAction(command, cron.RunAsync);
        return command;
    }

    private async Task RunAsync(CommandScope scope)
    {
        var arguments = scope.Arguments;
        var grace = TimeSpan.FromSeconds(arguments.GetValue(_grace));
        var schedule = _schedule.Read(arguments);
        var options = _options.Read(arguments) with
        {
            TakeoverDelay = grace + GuardedProgram.MaxKillTime,
            Logger = new WarningLogger(),
        };
        var program = UserProgram.Find(arguments.GetValue(_program)!);
        string path = arguments.GetValue(_path)!;
        if (options.DependsOn.Any(name => name == path || name == path[(path.LastIndexOf('/') + 1)..]))
            throw new ToolException(ExitCode.Usage, $"the job {path} depends on itself");
        var client = await WaitForServerAsync(scope);
        var job = new DistributedJob(client, path, schedule, options);
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(scope.CancellationToken);
        UnstoppedProgramException? unstopped = null;
        try
        {
            await job.RunAsync((tick, _) => RunOrStopAsync(tick), stopping.Token);
        }
        catch (FormatException exception)
        {
            throw new ToolException(ExitCode.Usage, exception.Message);
        }
        catch (InvalidDataException exception)
        {
            throw new ToolException(ExitCode.ConditionFailed, exception.Message);
        }
        catch (OperationCanceledException) when (unstopped is not null)
        {
            // The cause follows.
        }
        if (unstopped is not null)
            throw new ToolException(ExitCode.NoConnection, $"a tick of {path} was interrupted, but {unstopped.Message}");

        // A further tick would run beside the work that is left.
        async Task RunOrStopAsync(JobTick tick)
        {
            try
            {
                await RunTickAsync(tick, program, grace, scope.CancellationToken);
            }
            catch (UnstoppedProgramException failure)
            {
                unstopped = failure;
                await stopping.CancelAsync();
                throw;
            }
        }
    }

    private static async Task RunTickAsync(JobTick tick, UserProgram program, TimeSpan grace, CancellationToken cancellationToken)
    {
        Dictionary<string, string> variables = new()
        {
            [HoldCommand.TokenVariable] = tick.FencingToken.ToString(CultureInfo.InvariantCulture),
            ["COORDINATION_TICK"] = ZnodeText.Time(tick.Time.ToUnixTimeMilliseconds()),
            ["COORDINATION_RUN"] = tick.Run.ToString(CultureInfo.InvariantCulture),
            ["COORDINATION_ATTEMPT"] = tick.Attempt.ToString(CultureInfo.InvariantCulture),
        };
        int exitCode = await new GuardedProgram(program.Name, () => program.Start(variables), grace)
            .RunAsync(tick.Interrupted, cancellationToken) ?? throw new OperationCanceledException(tick.Interrupted);
        if (exitCode == 0)
            return;
        // A program that this command has stopped has not failed.
        cancellationToken.ThrowIfCancellationRequested();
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
