namespace Coordination.Grains.Sessions;

/// <summary>Runs the calls of a session's grain one at a time, in the order of their arrival.</summary>
/// <remarks>Used in turns of its grain only. <see cref="SessionCallRoom"/> limits the calls of clients before they wait here.
/// </remarks>
internal sealed class SessionCallQueue(TimeProvider time)
{
    /// <summary>A little less than Orleans' timeout for responses, after which no caller waits.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(25);

    // The first one is running.
    private readonly LinkedList<TaskCompletionSource> _calls = [];

    public bool IsEmpty => _calls.Count == 0;

    /// <exception cref="TimeoutException">The earlier calls took too long, and this one never runs.</exception>
    public async Task RunAsync(Func<Task> call)
    {
        var place = _calls.AddLast(new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        try
        {
            if (place.Previous is not null)
                await WaitAsync(place.Value.Task);
            await call();
        }
        finally
        {
            _calls.Remove(place);
            _calls.First?.Value.TrySetResult();
        }
    }

    private async Task WaitAsync(Task predecessor)
    {
        try
        {
            await predecessor.WaitAsync(MaxWait, time);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"the session was not changed: its earlier calls took more than {MaxWait.TotalSeconds} s");
        }
    }
}
