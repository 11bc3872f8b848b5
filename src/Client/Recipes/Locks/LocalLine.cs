using System.Runtime.CompilerServices;

namespace Coordination.Client.Recipes;

/// <summary>The callers of one client that want a lease of the same semaphore. Only the caller that has the turn waits on the
/// servers, so the cost of a release does not grow with the number of callers.</summary>
internal sealed class LocalLine : IDisposable
{
    private static readonly ConditionalWeakTable<ICoordinationClient, Dictionary<(string, string), LocalLine>> s_byClient = [];

    // Also guards _callers and _blocked.
    private readonly Dictionary<(string, string), LocalLine> _lines;
    private readonly (string, string) _key;
    private readonly SemaphoreSlim _turn = new(1, 1);
    private TaskCompletionSource _blocked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _callers;

    private LocalLine(Dictionary<(string, string), LocalLine> lines, (string, string) key)
    {
        _lines = lines;
        _key = key;
    }

    /// <summary>Waits for the turn. Disposing the result passes it on.</summary>
    internal static async Task<LocalLine> TakeTurnAsync(
        ICoordinationClient client, string semaphore, string count, CancellationToken cancellationToken)
    {
        var lines = s_byClient.GetOrCreateValue(client);
        LocalLine? line;
        Task blocked;
        lock (lines)
        {
            if (!lines.TryGetValue((semaphore, count), out line))
                lines[(semaphore, count)] = line = new LocalLine(lines, (semaphore, count));
            line._callers++;
            blocked = line._blocked.Task;
        }
        try
        {
            var waiting = line._turn.WaitAsync(cancellationToken);
            if (await Task.WhenAny(waiting, blocked).ConfigureAwait(false) == blocked)
                TimedAcquisition.NoteBlocked();
            await waiting.ConfigureAwait(false);
            return line;
        }
        catch (OperationCanceledException)
        {
            line.Leave();
            throw;
        }
    }

    /// <summary>Reports that no lease is free. That also holds for the callers that wait for the turn.</summary>
    internal void NoteBlocked()
    {
        TimedAcquisition.NoteBlocked();
        lock (_lines)
            _blocked.TrySetResult();
    }

    public void Dispose()
    {
        lock (_lines)
        {
            if (_blocked.Task.IsCompleted)
                _blocked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
        Leave();
        _turn.Release();
    }

    private void Leave()
    {
        lock (_lines)
        {
            _callers--;
            if (_callers == 0)
                _lines.Remove(_key);
        }
    }
}
