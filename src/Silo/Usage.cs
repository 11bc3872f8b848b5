using System.Reflection;
using System.Text;
using System.Text.RegularExpressions;
using Coordination.ZooKeeperFrontend.FourLetterWords;

namespace Coordination.Silo;

/// <summary>The output of <c>--help</c> and <c>--version</c>.</summary>
/// <remarks>The options come from the tables of docs/reference/options.md, so that the help and the manual cannot differ.</remarks>
internal static class Usage
{
    private const int LineLength = 100;
    private const string Indent = "      ";

    /// <returns>Null if the arguments contain neither.</returns>
    public static string? Answer(string[] arguments) =>
        arguments.Any(static argument => argument is "--help" or "-h") ? Help()
        : arguments.Contains("--version") ? $"coordination {new ServerVersion()}"
        : null;

    private static string Help()
    {
        // The command-line tool can also run the silo.
        string program = Assembly.GetEntryAssembly()?.GetName().Name == "coordination" ? "coordination serve" : "Coordination.Silo";
        var text = new StringBuilder(
            $"""
            A ZooKeeper-compatible server. By default, it listens on 127.0.0.1:2181 and stores its data in ./data.

            usage: {program} [--OPTION VALUE | --OPTION=VALUE]...
                   {program} --help | --version

            Each option is shown with its default. Times are in milliseconds, or have a unit, as in 1h.
            Options can also be set in appsettings.json, and in environment variables such as COORDINATION_CLIENT_PORT.
            """);
        using var page = new StreamReader(typeof(Usage).Assembly.GetManifestResourceStream("options.md")!);
        string heading = "";
        while (page.ReadLine() is { } line)
        {
            if (line.StartsWith("## ", StringComparison.Ordinal))
                heading = $"\n\n{line[3..]}:";
            if (!line.StartsWith("| `--", StringComparison.Ordinal))
                continue;
            string plain = Regex.Replace(line, @"\[([^\]]*)\]\([^)]*\)", "$1").Replace("`", "").Replace("**", "");
            string[] cells = plain.Split('|', StringSplitOptions.TrimEntries);
            AppendOption(text.Append(heading), name: cells[1], defaultValue: cells[2], description: cells[5]);
            heading = "";
        }
        return text.ToString();
    }

    private static void AppendOption(StringBuilder text, string name, string defaultValue, string description)
    {
        bool isExplained = defaultValue.Contains(' ');
        text.Append($"\n  {name} {(isExplained || defaultValue is "" ? "VALUE" : defaultValue)}");
        int length = LineLength;
        foreach (string word in (isExplained ? $"{description}. Default: {defaultValue}" : description).Split(' '))
        {
            bool fits = length + 1 + word.Length <= LineLength;
            text.Append(fits ? " " : $"\n{Indent}").Append(word);
            length = (fits ? length + 1 : Indent.Length) + word.Length;
        }
    }
}
