using System.Runtime.CompilerServices;

namespace Coordination.Testing;

/// <summary>For tests whose subject is a time. Everything else that they check is an assertion, and fails them at once.</summary>
/// <remarks>COORDINATION_REPEATED_TESTS is a folder that receives a file for each repetition. <c>.ci/run</c> prints them.</remarks>
public static class Timing
{
    // A client waits for two thirds of the session timeout before it tries another server.
    private const int TimeoutFraction = 3;

    private static readonly string? s_reports = Environment.GetEnvironmentVariable("COORDINATION_REPEATED_TESTS");

    /// <summary>Runs a test, and runs it a second time if it throws a <see cref="TimingException"/>.</summary>
    public static async Task RepeatOnceAsync(Func<Task> run, [CallerMemberName] string test = "")
    {
        try
        {
            await run();
        }
        catch (TimingException late)
        {
            ReportRepetition(test, late.Message.Split('\n')[0]);
            await run();
        }
    }

    internal static void ReportRepetition(string what, string cause)
    {
        if (!string.IsNullOrEmpty(s_reports))
            File.WriteAllText(Path.Combine(s_reports, Guid.NewGuid().ToString()), $"{what}: {cause}\n");
    }

    /// <summary>Checks an upper limit. A slow machine makes nothing early, so a lower limit is an assertion.</summary>
    /// <remarks>Call it after the assertions of the test, so that a late run has to pass them, too.</remarks>
    public static void ExpectAtMost(TimeSpan elapsed, TimeSpan max, [CallerArgumentExpression(nameof(elapsed))] string what = "")
    {
        if (elapsed > max)
            throw new TimingException($"{what}: {elapsed.TotalSeconds:0.000} s instead of at most {max.TotalSeconds:0.000} s");
    }

    /// <summary>Throws if the machine stood still for so long that a session or a lease can rightly have ended: for a third of its
    /// timeout. Call it when one has ended, before the assertion that it has not.</summary>
    /// <param name="timeout">The session timeout or the lease.</param>
    /// <param name="since">A timestamp from <see cref="MachineWatch.Begin"/>.</param>
    public static void ThrowIfStalled(TimeSpan timeout, long since)
    {
        var stall = MachineWatch.MaxStandstill(since);
        if (stall >= timeout / TimeoutFraction)
            throw new TimingException($"the machine stood still for {stall.TotalSeconds:0.0} s, with a timeout of {timeout}");
    }
}
