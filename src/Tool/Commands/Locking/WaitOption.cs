using System.CommandLine;
using System.CommandLine.Parsing;
using Coordination.Inspection.Times;

namespace Coordination.Tool.Commands.Locking;

/// <summary>The option <c>--wait</c> of <c>lock</c> and <c>elect</c>.</summary>
internal static class WaitOption
{
    private const string Forever = "forever";
    private const int DefaultSeconds = 24 * 60 * 60;

    // A timer runs for at most 49 days.
    private const int MaxSeconds = 30 * DefaultSeconds;

    public static Option<TimeSpan?> Create(int minSeconds) => new("--wait")
    {
        Description = $"how long to wait for other clients, or {Forever} [default: {DefaultSeconds}]",
        HelpName = DurationOption.HelpName,
        CustomParser = result => Parse(result, minSeconds),
    };

    /// <summary>The limit of the wait; <see cref="Timeout.InfiniteTimeSpan"/> for none.</summary>
    public static TimeSpan Read(ParseResult arguments, Option<TimeSpan?> option) =>
        arguments.GetValue(option) ?? TimeSpan.FromSeconds(DefaultSeconds);

    private static TimeSpan? Parse(ArgumentResult result, int minSeconds)
    {
        string text = result.Tokens[0].Value;
        if (text == Forever)
            return Timeout.InfiniteTimeSpan;
        if (DurationText.TryParseSeconds(text, out double seconds) && seconds >= minSeconds && seconds <= MaxSeconds)
            return TimeSpan.FromSeconds(seconds);
        result.AddError(
            $"--wait needs a number from {minSeconds} to {MaxSeconds} or '{Forever}', not '{text}'. {DurationOption.Advice}");
        return null;
    }
}
