using System.CommandLine;
using System.CommandLine.Parsing;
using Coordination.Inspection.Times;

namespace Coordination.Tool.Commands;

/// <summary>Options that are a number of seconds or a duration with units. Their values and limits are in seconds.</summary>
internal static class DurationOption
{
    public const string HelpName = "DURATION";

    /// <summary>The last sentence of an error message.</summary>
    public const string Advice = $"A number is in seconds, or has a unit: {DurationText.Examples}.";

    public static Option<double> Create(string name, string description, double minimum, double defaultValue, double maximum) =>
        new(name)
        {
            Description = description,
            HelpName = HelpName,
            DefaultValueFactory = _ => defaultValue,
            CustomParser = result => Parse(result, name, minimum, maximum),
        };

    public static Option<double?> CreateOptional(string name, string description, double minimum, double? maximum = null) =>
        new(name)
        {
            Description = description,
            HelpName = HelpName,
            CustomParser = result => Parse(result, name, minimum, maximum),
        };

    private static double Parse(ArgumentResult result, string name, double minimum, double? maximum)
    {
        string text = result.Tokens[0].Value;
        if (DurationText.TryParseSeconds(text, out double seconds) && seconds >= minimum && !(seconds > maximum))
            return seconds;
        string end = maximum is null ? "" : FormattableString.Invariant($" to {maximum}");
        result.AddError(FormattableString.Invariant($"{name} needs a number from {minimum}{end}, not '{text}'. {Advice}"));
        return 0;
    }
}
