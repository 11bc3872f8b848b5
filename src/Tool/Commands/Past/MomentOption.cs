using System.CommandLine;
using Coordination.Inspection.Times;

namespace Coordination.Tool.Commands.Past;

/// <summary>Options that are a time or a zxid.</summary>
internal static class MomentOption
{
    /// <param name="name">The name of the option.</param>
    /// <param name="description">Its help.</param>
    /// <param name="isEnd">Whether it ends a period, which may reach into the future.</param>
    /// <param name="changesData">Whether its command changes data, so that the time needs a zone.</param>
    public static Option<Moment?> Create(string name, string description, bool isEnd = false, bool changesData = false) => new(name)
    {
        Description = description,
        HelpName = "TIME|ZXID",
        CustomParser = result =>
        {
            string text = result.Tokens[0].Value;
            var now = DateTimeOffset.UtcNow;
            if (!MomentText.TryParse(text, now, out var moment, TimeZoneInfo.Local, isEnd))
                result.AddError($"{name} needs a time, not '{text}'. {MomentText.Explain(text, now)}");
            else if (changesData && MomentText.FindMissingZone(text, TimeZoneInfo.Local) is { } problem)
                result.AddError(problem);
            else if (!isEnd && moment.Time > now + MomentText.MaxSkew)
                result.AddError($"{name} {text} is in the future. A time is UTC, unless it ends with an offset or with 'local'.");
            return moment;
        },
    };
}
