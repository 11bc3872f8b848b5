using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Coordination.Testing;

/// <summary>Waits for other threads and processes. A wait that runs out fails the test.</summary>
public static class Wait
{
    /// <summary>The default limit, which no slow machine should reach.</summary>
    public static TimeSpan Timeout { get; } = TimeSpan.FromSeconds(90);

    /// <summary>How long a test waits to check that something does not happen.</summary>
    public static TimeSpan Short { get; } = TimeSpan.FromMilliseconds(50);

    public static Task UntilAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string description = "") =>
        UntilAsync(condition, () => $"timeout while waiting for: {description}");

    public static Task UntilAsync(
        Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string description = "") =>
        UntilAsync(condition, () => $"timeout while waiting for: {description}");

    public static Task UntilAsync(Func<bool> condition, Func<string> otherwise) => UntilAsync(condition, Timeout, otherwise);

    public static Task UntilAsync(Func<Task<bool>> condition, Func<string> otherwise) => UntilAsync(condition, Timeout, otherwise);

    public static Task<TimeSpan> UntilAsync(Func<bool> condition, TimeSpan within, Func<string> otherwise) =>
        UntilAsync(() => Task.FromResult(condition()), within, otherwise);

    /// <summary>Polls a condition until it is true, or fails with a message.</summary>
    /// <returns>The elapsed time.</returns>
    public static async Task<TimeSpan> UntilAsync(Func<Task<bool>> condition, TimeSpan within, Func<string> otherwise)
    {
        var waited = Stopwatch.StartNew();
        while (!await condition())
        {
            if (waited.Elapsed > within)
                Assert.Fail($"after {within.TotalSeconds:0.#} s: {otherwise()}");
            // Frequent polls would take CPU time from work that is slow already.
            await Task.Delay((int)Math.Clamp(waited.ElapsedMilliseconds / 10, 1, 100));
        }
        return waited.Elapsed;
    }

    public static Task ForAsync(Task task) => task.WaitAsync(Timeout);

    public static Task<T> ForAsync<T>(Task<T> task) => task.WaitAsync(Timeout);

    public static async Task AssertPendingAsync(params Task[] tasks)
    {
        await Task.Delay(Short);
        Assert.All(tasks, task => Assert.False(task.IsCompleted));
    }
}
