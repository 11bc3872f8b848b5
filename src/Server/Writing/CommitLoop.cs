using Coordination.Server.Forwarding;
using Coordination.Server.LogGrain;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Writing;

/// <summary>The thread that takes batches from the write pipeline, and has them appended and applied. In an ensemble whose
/// format level permits it, the thread repeats the <see cref="EnsembleStep"/> instead. On PostgreSQL, the
/// <see cref="TermDriver"/> has the thread during each term of the log grain.</summary>
/// <remarks>It is a dedicated thread, because an embedded database blocks during a commit.</remarks>
internal sealed partial class CommitLoop : IAsyncDisposable
{
    private readonly Replica _replica;
    private readonly WritePipeline _pipeline;
    private readonly ILeaderLink? _link;
    private readonly CommitMetrics _metrics;
    private readonly Signal _signal = new();
    private readonly CommitPacing _pacing = new();
    private readonly ForwardingRules _rules = new();
    private readonly TermDriver? _terms;
    private readonly RowCommitter _rows;
    private readonly BatchCommitter _committer;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isStarted;

    public CommitLoop(
        ILog log, ILogNotices notices, Replica replica, WritePipeline pipeline, CommitMetrics metrics,
        ILogger<CommitLoop> logger, TermDriver? terms = null)
    {
        _replica = replica;
        _pipeline = pipeline;
        pipeline.Batches.Margin = log.Margin;
        _link = log.LeaderLink;
        _metrics = metrics;
        _terms = terms;
        _rows = new RowCommitter(log, replica, pipeline.Applier, metrics, logger, Sleep, _stopping.Token);
        _committer = new BatchCommitter(log, _rows, notices, replica, pipeline, metrics, logger);
        _logger = logger;
        _stopping.Token.Register(_signal.Set);
    }

    /// <summary>Completes when the loop ends. It fails if the log can no longer be trusted: the silo must stop.</summary>
    public Task Completion => _ended.Task;

    // Only this thread changes the state.
    private bool CanForward => _link is not null && _rules.CanForward(_replica.State.FormatLevel);

    public void Start()
    {
        _isStarted = true;
#pragma warning disable RS0030 // The simulation commits on a simulated thread, instead of this loop.
        new Thread(Run) { IsBackground = true, Name = "commit" }.Start();
#pragma warning restore RS0030
    }

    /// <summary>Rejects new requests, completes those in flight, and ends the thread.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        _pipeline.Stop();
        if (!_isStarted)
            return;
        try
        {
            await _ended.Task.WaitAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            // What is still in flight has not been acknowledged.
            _stopping.Cancel();
        }
    }

    public async ValueTask DisposeAsync()
    {
        _pipeline.Stop();
        _stopping.Cancel();
        if (_isStarted)
            await _ended.Task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private void Run()
    {
        try
        {
            Write();
            _ended.SetResult();
        }
        catch (OperationCanceledException)
        {
            _ended.SetResult();
        }
        catch (Exception e)
        {
            LogFailed(e);
            _ended.SetException(e);
        }
    }

    // Between two batches, no row of this silo is undecided, so no request is both appended and forwarded. A silo that has not yet
    // applied the row that raises the level cannot append after it, because its own row names the previous one.
    private void Write()
    {
        _link?.Attach(_signal.Set);
        try
        {
            while (!CanForward && _committer.TryProcessNext())
            {
                if (_terms?.TryRun(_rows, _signal.Set, Wait) != true)
                    AwaitAnsweredClients(_committer.Committed);
            }
            if (CanForward)
                Forward(_link!);
        }
        finally
        {
            _link?.Detach();
        }
    }

    private void AwaitAnsweredClients(CommittedBatch last)
    {
        var wait = _pacing.FindWait(last.Flush);
        if (wait > TimeSpan.Zero && _pipeline.Batches.TryAwaitRequests(last.InFlight, wait))
            _pacing.Waited(last.Answered, _pipeline.RequestsInFlight - (last.InFlight - last.Answered));
    }

    private void Forward(ILeaderLink link)
    {
#pragma warning disable RS0030 // The simulation creates its own forwarder.
        using var step = new EnsembleStep(link, _replica, _pipeline, _metrics, _rules, TimeProvider.System, _logger);
#pragma warning restore RS0030
        _pipeline.BeginForwarding(_signal.Set);
        try
        {
            for (var wait = Step(step); !_pipeline.IsStopped || !step.Forwarder.IsIdle; wait = Step(step))
                Wait(wait);
        }
        finally
        {
            _pipeline.Stop();
            step.Forwarder.Abandon();
        }
    }

    private TimeSpan Step(EnsembleStep step)
    {
        try
        {
            return step.Run();
        }
        catch (LogUnavailableException)
        {
            // For example, the process has no descriptor left for a reader. The silo stops serving if it stays behind.
            Sleep(TimeSpan.FromMilliseconds(100));
            return TimeSpan.Zero;
        }
    }

    private void Wait(TimeSpan longest)
    {
        _signal.Wait(longest);
        _stopping.Token.ThrowIfCancellationRequested();
    }

    private void Sleep(TimeSpan delay)
    {
        if (_stopping.Token.WaitHandle.WaitOne(delay))
            throw new OperationCanceledException(_stopping.Token);
    }

    [LoggerMessage(Level = LogLevel.Critical, Message = "Writing the log failed permanently; acknowledging no more writes")]
    private partial void LogFailed(Exception e);
}
