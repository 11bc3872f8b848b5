using System.CommandLine;
using Coordination.Inspection.Times;

namespace Coordination.Tool.Commands.Past;

/// <summary>Options that are a time or a zxid.</summary>
internal static class MomentOption
{
    // The clock of the server, from which the user may have copied the time, can be ahead.
    private static readonly TimeSpan s_maxSkew = TimeSpan.FromMinutes(1);

    public static Option<Moment?> Create(string name, string description, bool mayBeInFuture = false) => new(name)
    {
        Description = description,
        HelpName = "TIME|ZXID",
        CustomParser = result =>
        {
            string text = result.Tokens[0].Value;
            var now = DateTimeOffset.UtcNow;
            if (!MomentText.TryParse(text, now, out var moment, TimeZoneInfo.Local))
                result.AddError($"{name} needs a time, not '{text}'. Examples: {MomentText.Examples}.");
            else if (!mayBeInFuture && moment.Time > now + s_maxSkew)
                result.AddError($"{name} {text} is in the future. A time is UTC, unless it ends with an offset or with 'local'.");
            return moment;
        },
    };
}
