using System.CommandLine;
using System.Globalization;
using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Protocol;
using Coordination.Tool.Commands.Programs;
using Coordination.Tool.Output;
using static System.FormattableString;

namespace Coordination.Tool.Commands.Locking;

/// <summary><c>lock</c> and <c>elect</c>: run a program while holding a lock, or while leading.</summary>
internal sealed class HoldCommand
{
    public const string ProgramArgument = "COMMAND";
    public const string TokenVariable = "COORDINATION_FENCING_TOKEN";

    private const double DefaultGrace = 10;
    // The lock delay, which is longer, can be an hour.
    private const double MaxGrace = 59 * 60;

    private static readonly TimeSpan s_maxResponseTime = TimeSpan.FromSeconds(5);

    private readonly bool _isElection;
    private readonly Argument<string> _path = PathArgument.Create(
        "the path of the lock or the election; created if it is missing",
        "The root cannot be a lock; give the PATH of another znode.");

    private readonly Argument<string[]> _program = CreateProgramArgument();
    private readonly Option<TimeSpan?> _wait;
    private readonly Option<double> _grace = CreateGraceOption("lock");
    private readonly Option<string> _name = CreateNameOption();

    private HoldCommand(bool isElection)
    {
        _isElection = isElection;
        // Only a lock can be tried without waiting.
        _wait = WaitOption.Create(minSeconds: isElection ? 1 : 0);
    }

    private string Held => _isElection ? "leadership of" : "lock";

    public static Command CreateLock() => new HoldCommand(isElection: false).Build(
        "lock", "Run a program while holding a lock; return its exit code.");

    public static Command CreateElect() => new HoldCommand(isElection: true).Build(
        "elect", "Run a program while leading; return its exit code.");

    public static Argument<string[]> CreateProgramArgument() => new(ProgramArgument)
    {
        Description = "the program and its arguments, after --",
        Arity = ArgumentArity.OneOrMore,
    };

    public static Option<double> CreateGraceOption(string held) => DurationOption.Create(
        "--grace", $"how long after SIGTERM the program is killed, if the {held} is lost", 0, DefaultGrace, MaxGrace);

    public static Option<string> CreateNameOption() => new("--name")
    {
        Description = "what other clients see; the machine and the process id if omitted",
        HelpName = "NAME",
    };

    private Command Build(string name, string description)
    {
        var command = new Command(name, description) { _path, _program, _wait, _grace, _name };
        CommandScope.SetAction(command, RunAsync);
        return command;
    }

    private async Task<int> RunAsync(CommandScope scope)
    {
        string path = scope.Arguments.GetValue(_path)!;
        var wait = WaitOption.Read(scope.Arguments, _wait);
        var grace = TimeSpan.FromSeconds(scope.Arguments.GetValue(_grace));
        // Unlike other instances, with a slash: released versions store this form, and scripts can read it from locks and leaders.
        string name = scope.Arguments.GetValue(_name) ?? ClientNames.Instance.Replace(':', '/');
        var program = UserProgram.Find(scope.Arguments.GetValue(_program)!);
        var client = await scope.ConnectAsync();
        // After the loss of the lock, no other client acquires it before the program has been stopped.
        var delay = grace + GuardedProgram.MaxKillTime;
        int? exitCode = _isElection
            ? await LeadAsync(scope, new LeaderLatch(client, path, name) { LockDelay = delay }, path, wait, program, grace)
            : await LockAsync(scope, new DistributedLock(client, path, name) { LockDelay = delay }, path, wait, program, grace);
        if (exitCode is not null)
            return exitCode.Value;
        throw !_isElection || await HasContenderAsync(client, path, scope.CancellationToken)
            ? new ToolException(ExitCode.ConditionFailed, $"another client has the {Held} {path} {Waited(wait)}")
            : NotAcquired(path, wait);
    }

    /// <returns>The exit code; null if another client has held the lock for too long.</returns>
    private async Task<int?> LockAsync(
        CommandScope scope, DistributedLock mutex, string path, TimeSpan wait, UserProgram program, TimeSpan grace)
    {
        LockHandle? handle;
        try
        {
            using (WaitForHolder(path))
                handle = await mutex.TryAcquireAsync(wait, scope.CancellationToken);
        }
        catch (ConnectionLossException)
        {
            throw NotAcquired(path, wait);
        }
        if (handle is null)
            return null;
        try
        {
            return await RunAsync(path, handle.FencingToken, handle.LostToken, program, grace, scope.CancellationToken);
        }
        finally
        {
            await ReleaseAsync(handle);
        }
    }

    /// <returns>The exit code; null if the wait has ended first.</returns>
    private async Task<int?> LeadAsync(
        CommandScope scope, LeaderLatch latch, string path, TimeSpan wait, UserProgram program, TimeSpan grace)
    {
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(scope.CancellationToken);
            limit.CancelAfter(wait);
            Leadership leadership;
            try
            {
                using (WaitForHolder(path))
                    leadership = await latch.LeadAsync(limit.Token);
            }
            catch (OperationCanceledException) when (!scope.CancellationToken.IsCancellationRequested)
            {
                return null;
            }
            return await RunAsync(path, leadership.FencingToken, leadership.LostToken, program, grace, scope.CancellationToken);
        }
        finally
        {
            await ReleaseAsync(latch);
        }
    }

    private WaitNotice WaitForHolder(string path) => new(
        $"Waiting for the {Held} {path}; 'coordination {(_isElection ? "leaders" : "locks")} {path}' shows its holder.");

    private async Task<int> RunAsync(
        string path, long fencingToken, CancellationToken lost, UserProgram program, TimeSpan grace,
        CancellationToken cancellationToken)
    {
        Dictionary<string, string> variables = new() { [TokenVariable] = fencingToken.ToString(CultureInfo.InvariantCulture) };
        var guarded = new GuardedProgram(program.Name, () => program.Start(variables), grace);
        try
        {
            return await guarded.RunAsync(lost, cancellationToken)
                ?? throw new ToolException(ExitCode.NoConnection, $"the {Held} {path} was lost, and the program was stopped");
        }
        catch (UnstoppedProgramException unstopped)
        {
            throw new ToolException(ExitCode.NoConnection, $"the {Held} {path} was lost, but {unstopped.Message}");
        }
    }

    private ToolException NotAcquired(string path, TimeSpan wait) =>
        new(ExitCode.NoConnection, $"no server answers in time, so the {Held} {path} was not acquired {Waited(wait)}");

    private static string Waited(TimeSpan wait) => Invariant($"(waited {wait.TotalSeconds:0.###} s)");

    // A latch does not tell why it is not the leader. Its own znode is deleted before this read.
    private static async Task<bool> HasContenderAsync(CoordinationClient client, string path, CancellationToken cancellationToken)
    {
        try
        {
            var reading = client.ExistsAsync(path, cancellationToken).AsTask();
            return await reading.WaitAsync(s_maxResponseTime, cancellationToken) is { NumChildren: > 0 };
        }
        catch (Exception exception) when (exception is TimeoutException or ConnectionLossException or SessionExpiredException)
        {
            return false;
        }
    }

    // If no server can be reached, the end of the session releases it.
    private static async Task ReleaseAsync(IAsyncDisposable held) =>
        await held.DisposeAsync().AsTask().WaitAsync(s_maxResponseTime).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
