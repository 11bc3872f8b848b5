using System.CommandLine;
using System.Diagnostics;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Backups;

/// <summary>Delays a restore or a recovery that ends the sessions, until their clients have given up their locks.</summary>
/// <remarks>A client relies on its lock for one session timeout after its last contact with an old server. The command waits before
/// its last step, so that neither an interruption nor a supervisor lets a silo grant that lock earlier.</remarks>
/// <param name="requestedSeconds">The value of the option; null to choose the time.</param>
internal sealed class SessionWait(double? requestedSeconds)
{
    private const string Name = "--wait";

    // The longest session timeout that the default options of a silo allow.
    private static readonly TimeSpan s_minimum = TimeSpan.FromSeconds(40);
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(250);

    private readonly long _started = Stopwatch.GetTimestamp();

    public bool NeedsTimeouts => requestedSeconds is null;

    public static Option<double?> CreateOption() => DurationOption.CreateOptional(
        Name, "wait this long for the locks of the ended sessions to expire, instead of their longest timeout and at least 40 s; "
        + "0 for no wait", minimum: 0, maximum: int.MaxValue / 1000);

    /// <summary>Waits, counting from the creation of this object.</summary>
    public async Task RunAsync(TimeSpan longestTimeout, CancellationToken cancellationToken)
    {
        double total = requestedSeconds ?? Math.Max(longestTimeout.TotalSeconds, s_minimum.TotalSeconds);
        if (SecondsLeft() <= 0)
            return;
        Messages.Hint(
            $"Waiting {SecondsLeft()} s until the locks of the old sessions have expired. If the old servers have been stopped for "
            + $"longer than a session timeout, {Name} 0 skips this.");
        using var progress = new Progress("s left");
        while (SecondsLeft() is > 0 and var left)
        {
            progress.Add(left - progress.Count);
            await Task.Delay(s_step, cancellationToken);
        }

        long SecondsLeft() => (long)Math.Ceiling(total - Stopwatch.GetElapsedTime(_started).TotalSeconds);
    }
}
