using System.Diagnostics;

namespace Coordination.WebConsole.Tests.Support;

public static class Eventually
{
    /// <summary>Long enough for an overloaded machine.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    public static Task TrueAsync(Func<bool> condition, Func<string> describe) =>
        TrueAsync(() => Task.FromResult(condition()), describe);

    public static async Task TrueAsync(Func<Task<bool>> condition, Func<string> describe)
    {
        for (var waited = Stopwatch.StartNew(); !await condition(); await Task.Delay(100))
        {
            if (waited.Elapsed > Timeout)
                Assert.Fail(describe());
        }
    }
}
