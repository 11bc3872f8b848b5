namespace Coordination.Server.Writing;

/// <summary>Limits the requests and bytes in flight in a <see cref="WritePipeline"/>.</summary>
/// <remarks><see cref="Fairness.WriteAdmission"/> normally keeps the pipeline far below these limits. They apply to the writes that
/// bypass it, and with a low <c>--global-outstanding-limit</c>. The pipeline's gate guards all changes; reading needs no lock.
/// Once full, the pipeline accepts no requests until half of its capacity is free, so that callers do not alternate between waiting
/// and continuing.</remarks>
internal sealed class PipelineCapacity(int maxRequests, long maxBytes)
{
    public const int DefaultMaxRequests = 16 * 1024;

    private int _requests;
    private long _bytes;
    private TaskCompletionSource? _closed;

    /// <summary>The number of requests in flight.</summary>
    public int Requests => Volatile.Read(ref _requests);

    /// <summary>Whether callers may submit requests.</summary>
    public bool IsOpen => Volatile.Read(ref _closed) is null;

    /// <summary>Waits until callers may submit requests.</summary>
    public Task WaitAsync(CancellationToken cancellationToken) =>
        Volatile.Read(ref _closed)?.Task.WaitAsync(cancellationToken) ?? Task.CompletedTask;

    /// <param name="bytes">The size of the request in the log.</param>
    /// <returns>Whether there is capacity for more, even if the pipeline is closed for another reason.</returns>
    public bool Add(int bytes)
    {
        _requests++;
        _bytes += bytes;
        if (_requests < maxRequests && _bytes < maxBytes)
            return true;
        Close();
        return false;
    }

    public void Remove(int requests, long bytes)
    {
        _requests -= requests;
        _bytes -= bytes;
        OpenIfHalfFree();
    }

    public void Clear()
    {
        _requests = 0;
        _bytes = 0;
        Open();
    }

    /// <summary>Stops accepting requests, so that callers wait asynchronously instead of blocking a socket thread at the gate. Also
    /// used while a long request is processed.</summary>
    public void Close() => _closed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Accepts requests again if half of the capacity is free.</summary>
    public void OpenIfHalfFree()
    {
        if (_requests <= maxRequests / 2 && _bytes < maxBytes / 2)
            Open();
    }

    /// <summary>Accepts requests again.</summary>
    public void Open()
    {
        if (_closed is not { } closed)
            return;
        Volatile.Write(ref _closed, null);
        closed.SetResult();
    }
}
