using System.Text.RegularExpressions;

namespace Coordination.WebConsole.Pages;

/// <summary>A part of the action of a finding, which is written for a terminal. A command links to its page.</summary>
internal sealed partial record AdvicePart(string Text, bool IsCommand, string? Url)
{
    // Splitting returns the captured commands at the odd indexes.
    public static IEnumerable<AdvicePart> Split(string action) => Command().Split(action).Select(static (text, index) =>
        index % 2 == 0 ? new AdvicePart(text, IsCommand: false, null) : new AdvicePart(text, IsCommand: true, PageOf(text)));

    private static string? PageOf(string command) => command.Split(' ').ElementAtOrDefault(1) switch
    {
        "jobs" => "/jobs",
        "queues" or "dead-letters" => "/queues",
        "du" => "/size",
        "top" or "restrict" => "/top",
        _ => null,
    };

    [GeneratedRegex(@"`([^`]+)`|\b(coordination (?:jobs|queues|dead-letters|du|top|restrict))\b")]
    private static partial Regex Command();
}
