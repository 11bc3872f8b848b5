using System.Diagnostics;

namespace Coordination.Client.Recipes;

/// <summary>Lets concurrent calls share their requests. One batch runs at a time, and the calls that arrive meanwhile form the
/// next one. So each call is served by requests that began after it.</summary>
/// <param name="run">Serves a batch, and completes its calls. An exception fails those that it has not completed. Its token is
/// cancelled when all calls are.</param>
internal sealed class CallBatcher<TCall, TResult>(Func<IReadOnlyList<TCall>, CancellationToken, Task> run)
    where TCall : TaskCompletionSource<TResult>
{
    private readonly Lock _gate = new();

    // The calls of the next batch; null while no batch runs.
    private HashSet<TCall>? _waiting;

    internal async ValueTask<TResult> CallAsync(TCall call, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        bool isFirst;
        lock (_gate)
        {
            isFirst = _waiting is null;
            _waiting ??= [];
            _waiting.Add(call);
        }
        using var cancellation = cancellationToken.Register(() => Cancel(call, cancellationToken));
        if (isFirst)
            _ = RunAllAsync();
        return await call.Task.ConfigureAwait(false);
    }

    private void Cancel(TCall call, CancellationToken cancellationToken)
    {
        lock (_gate)
            _waiting?.Remove(call);
        call.TrySetCanceled(cancellationToken);
    }

    private async Task RunAllAsync()
    {
        while (TakeBatch() is { } calls)
        {
            await RunAsync(calls).ConfigureAwait(false);
            // The later batches do not belong to the trace of the first caller.
            Activity.Current = null;
        }
    }

    private List<TCall>? TakeBatch()
    {
        lock (_gate)
        {
            List<TCall> calls = [.. _waiting!];
            _waiting = calls.Count > 0 ? [] : null;
            return calls.Count > 0 ? calls : null;
        }
    }

    private async Task RunAsync(List<TCall> calls)
    {
        using var abandoned = new CancellationTokenSource();
        var running = run(calls, abandoned.Token);
        await Task.WhenAny(running, Task.WhenAll(calls.Select(static call => Task.WhenAny(call.Task)))).ConfigureAwait(false);
        await abandoned.CancelAsync().ConfigureAwait(false);
        try
        {
            await running.ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            calls.ForEach(call => call.TrySetException(exception));
        }
    }
}
