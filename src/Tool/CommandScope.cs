using System.CommandLine;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool;

/// <summary>What a running command needs: its arguments, its connection, its output, and the signal that ends it.</summary>
internal sealed class CommandScope : IAsyncDisposable
{
    // `timeout` and process managers can send a signal twice at the same time, to the process and to its group.
    private static readonly TimeSpan s_sameSignal = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _interrupted = new();
    private readonly PosixSignalRegistration[] _signals;
    private readonly List<CoordinationClient> _clients = [];
    private int _signalExitCode;
    private long _interruptedAt;
    private volatile bool _isWriting;
    private bool _hasIgnoredCtrlC;

    private CommandScope(ParseResult arguments)
    {
        Arguments = arguments;
        _signals =
        [
            PosixSignalRegistration.Create(PosixSignal.SIGINT, context => Interrupt(context, ExitCode.Interrupted)),
            PosixSignalRegistration.Create(PosixSignal.SIGTERM, context => Interrupt(context, ExitCode.Terminated)),
        ];
    }

    public ParseResult Arguments { get; }

    public CancellationToken CancellationToken => _interrupted.Token;

    /// <summary>The message when a signal or a lost response ends the command; null if no result could be missing.</summary>
    public string? InterruptionMessage { get; set; }

    public bool IsJson => Arguments.GetValue(OutputFormat.Option) == OutputKind.Json;

    public int MaxRequestLength => RequestLimit.Read(Arguments);

    /// <summary>Whether the paths of the command are below the root of its connection string.</summary>
    public bool HasRoot => ConnectionOptions.Root(Arguments).Length > 0;

    /// <summary>Gives a command its action: errors become messages and exit codes.</summary>
    public static void SetAction(Command command, Func<CommandScope, Task<int>> run) =>
        command.SetAction((arguments, _) => RunAsync(arguments, run));

    /// <inheritdoc cref="SetAction(Command, Func{CommandScope, Task{int}})"/>
    public static void SetAction(Command command, Func<CommandScope, Task> run) => SetAction(command, async scope =>
    {
        await run(scope);
        return ExitCode.Success;
    });

    /// <summary>Connects to the servers that the options name.</summary>
    /// <param name="isReadOnly">Whether a server that cannot write is good enough.</param>
    /// <param name="withRoot">Whether paths are below the root of the connection string.</param>
    public Task<CoordinationClient> ConnectAsync(bool isReadOnly = false, bool withRoot = true) =>
        ConnectAsync(ConnectionOptions.Read(Arguments, withRoot) with { AllowReadOnly = isReadOnly });

    /// <summary>Connects without a root, for a command that needs an administrator or a superuser.</summary>
    /// <param name="isReadOnly">Whether a server that cannot write is good enough.</param>
    public async Task<CoordinationClient> ConnectAsAdministratorAsync(bool isReadOnly = false)
    {
        var options = ConnectionOptions.Read(Arguments, withRoot: false) with { AllowReadOnly = isReadOnly };
        return await ConnectAsync(await LocalLogin.AddAsync(options, ConnectionOptions.Servers(Arguments), CancellationToken));
    }

    /// <summary>Begins a change that takes several transactions. From now on, the first Ctrl-C lets the command finish: other
    /// clients may have seen the first writes, so these cannot be undone.</summary>
    public void BeginWrites()
    {
        _isWriting = true;
        CancellationToken.ThrowIfCancellationRequested();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients)
            await client.DisposeAsync();
        foreach (var signal in _signals)
            signal.Dispose();
        _interrupted.Dispose();
    }

    private static async Task<int> RunAsync(ParseResult arguments, Func<CommandScope, Task<int>> run)
    {
        await using var scope = new CommandScope(arguments);
        try
        {
            return await run(scope);
        }
        catch (OperationCanceledException) when (scope.CancellationToken.IsCancellationRequested)
        {
            if (scope.InterruptionMessage is { } message)
                Messages.AfterInterruption(message);
            return scope._signalExitCode;
        }
        catch (Exception exception) when (StandardOutput.IsClosedPipe(exception))
        {
            return ExitCode.ClosedPipe;
        }
        catch (Exception exception) when (FailureMessage.Of(exception) is { } failure)
        {
            Messages.Error(failure.Message);
            // A lost response leaves the same doubt as Ctrl-C.
            if (exception is CoordinationException lost && Retry.MayBeApplied(lost) && scope.InterruptionMessage is { } advice)
                Messages.Error(advice);
            if (exception is ConnectionLossException { Outcome: RequestOutcome.Unknown }
                && scope.MaxRequestLength > RequestLimit.Default)
            {
                Messages.Hint($"A server closes the connection if its jute.maxbuffer is lower than {RequestLimit.Name} says.");
            }
            return failure.ExitCode;
        }
    }

    private async Task<CoordinationClient> ConnectAsync(CoordinationClientOptions options)
    {
        var client = options.Tls is null
            ? await CoordinationClient.ConnectAsync(options, CancellationToken)
            : await CertificateCheck.ConnectAsync(options, ConnectionOptions.Servers(Arguments).Count, CancellationToken);
        _clients.Add(client);
        return client;
    }

    private void Interrupt(PosixSignalContext context, int exitCode)
    {
        // A later signal ends the process at once.
        if (_interrupted.IsCancellationRequested)
        {
            context.Cancel |= Stopwatch.GetElapsedTime(_interruptedAt) < s_sameSignal;
            return;
        }
        context.Cancel = true;
        if (context.Signal == PosixSignal.SIGINT && _isWriting && !Interlocked.Exchange(ref _hasIgnoredCtrlC, true))
        {
            Messages.AfterInterruption("finishing, because a part is written already. Press Ctrl-C again to stop now");
            return;
        }
        _interruptedAt = Stopwatch.GetTimestamp();
        _signalExitCode = exitCode;
        _interrupted.Cancel();
    }
}
