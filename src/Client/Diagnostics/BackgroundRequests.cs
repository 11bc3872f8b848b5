namespace Coordination.Client.Diagnostics;

/// <summary>Marks the requests that the library sends on its own. They are traced only below another activity, because each would
/// otherwise begin a trace, and a job has about fourteen for each tick.</summary>
internal static class BackgroundRequests
{
    private static readonly AsyncLocal<bool> _isCurrent = new();

    internal static bool IsCurrent => _isCurrent.Value;

    /// <summary>Marks the rest of the calling method, which must be async, and all that it starts.</summary>
    internal static void Begin() => _isCurrent.Value = true;

    /// <summary>Runs a callback of the application that has no activity of its own.</summary>
    internal static async Task RunCallbackAsync(Func<Task> callback)
    {
        _isCurrent.Value = false;
        await callback().ConfigureAwait(false);
    }
}
