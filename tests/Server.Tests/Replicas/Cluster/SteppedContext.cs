namespace Coordination.Server.Tests.Replicas.Cluster;

/// <summary>Runs the continuations of async methods one by one, on the thread of the test.</summary>
internal sealed class SteppedContext : SynchronizationContext
{
    private readonly Queue<(SendOrPostCallback Callback, object? State)> _posted = new();

    public Task Start(Func<Task> begin) => Within(begin);

    /// <returns>False if no continuation is pending.</returns>
    public bool RunNext()
    {
        if (!_posted.TryDequeue(out var due))
            return false;
        return Within(() =>
        {
            due.Callback(due.State);
            return true;
        });
    }

    public override void Post(SendOrPostCallback d, object? state) => _posted.Enqueue((d, state));

    private T Within<T>(Func<T> part)
    {
        var before = Current;
        SetSynchronizationContext(this);
        try
        {
            return part();
        }
        finally
        {
            SetSynchronizationContext(before);
        }
    }
}
