using System.Runtime.CompilerServices;

namespace Coordination.ZooKeeperFrontend.Tests.Connecting;

/// <summary>For tests whose subject is a session timeout, which a stall of the machine can exceed.</summary>
internal static class ShortSessions
{
    /// <summary>Runs a test with <see cref="Timing.RepeatOnceAsync"/>. If it loses a session that it keeps alive, it fails, unless
    /// the machine has stalled.</summary>
    public static Task RunAsync(TimeSpan timeout, Func<Task> run, [CallerMemberName] string test = "") => Timing.RepeatOnceAsync(
        async () =>
        {
            long began = MachineWatch.Begin();
            try
            {
                await run();
            }
            catch (Exception ended) when (ended is ConnectionLostException or SessionExpiredException)
            {
                Timing.ThrowIfStalled(timeout, began);
                throw;
            }
        },
        test);
}
