using Coordination.Engine.Requests;

namespace Coordination.Server.Fairness;

/// <summary>The cost of a write, as the number of bytes that would occupy the pipeline for equally long.</summary>
internal static class WriteCost
{
    public const int OfOperation = 256;
    public const int OfEvent = 32;
    public const int OfNewSession = 2048;

    private const int MaxHidden = 16 << 20;

    /// <summary>The cost that the length of a request does not show: its further operations, and the events of this silo.</summary>
    public static int HiddenIn(in WriteOutcome outcome, long events) => (int)Math.Min(
        MaxHidden, ((long)Math.Max(outcome.Results.Length - 1, outcome.FailedOperation) * OfOperation) + (events * OfEvent));

    /// <summary>Estimates the bytes of the events that a write has caused on this silo, from its first path.</summary>
    public static int EventBytesOf(in WriteOutcome outcome, long events) =>
        events == 0 ? 0 : (int)Math.Min(MaxHidden, events * (OfEvent + outcome.Results[0].Path.Length));
}
