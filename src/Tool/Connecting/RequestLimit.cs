using System.CommandLine;
using System.Globalization;

namespace Coordination.Tool.Connecting;

/// <summary>The option <c>--jute-max-buffer</c>. Servers do not report their limit, and close the connection above it.</summary>
internal static class RequestLimit
{
    public const string Name = "--jute-max-buffer";
    public const int Default = 0xfffff;
    public const string Remedy = $"if the servers allow more, give their jute.maxbuffer with {Name}";

    // A silo reads it, too, so both have the same limit in a container.
    private const string Variable = "COORDINATION_JUTE_MAX_BUFFER";
    private const int Min = 1024;
    private const int Max = 1 << 30;
    private const int MinResponseLimit = 64 << 20;

    public static Option<string> Option { get; } = new(Name)
    {
        Description = $"the servers' jute.maxbuffer, for znodes above 1 MB ({Variable}; default {Default})",
        HelpName = "BYTES",
        Recursive = true,
    };

    /// <summary>The maximum length of a request.</summary>
    /// <exception cref="ToolException">The option is invalid.</exception>
    public static int Read(ParseResult arguments)
    {
        if ((arguments.GetValue(Option) ?? ConnectionOptions.OptionalVariable(Variable)) is not { } text)
            return Default;
        bool isHex = text.StartsWith("0x", StringComparison.OrdinalIgnoreCase);
        var style = isHex ? NumberStyles.AllowHexSpecifier : NumberStyles.Integer;
        return long.TryParse(isHex ? text[2..] : text, style, CultureInfo.InvariantCulture, out long bytes) && bytes >= Min
            ? (int)Math.Min(bytes, Max)
            : throw new ToolException(ExitCode.Usage, $"{Name} needs a number of bytes from {Min}, not '{text}'");
    }

    /// <summary>The maximum length of a response, which has the metadata of a znode besides its data.</summary>
    public static int ForResponses(int maxRequestLength) => Math.Max(MinResponseLimit, maxRequestLength + Min);
}
