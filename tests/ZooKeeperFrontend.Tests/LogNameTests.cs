using System.Text.RegularExpressions;

namespace Coordination.ZooKeeperFrontend.Tests;

/// <summary>Operators filter the log by categories and event ids, so these stay as they are in LogNames.txt.</summary>
/// <remarks>A category is the full name of a type, and an event id the hash of a method's name. To move or rename one, keep its
/// name with <c>CreateLogger("...")</c> or <c>EventName</c>. Add new ones to the file, which has the number of
/// methods after each event's name.</remarks>
public sealed partial class LogNameTests
{
    [Fact]
    public void Categories_and_events_keep_their_names()
    {
        string[] sources =
        [
            .. Directory.EnumerateFiles(Path.Combine(RepositoryRoot.Path, "src"), "*.cs", SearchOption.AllDirectories)
                .Where(static file => !file.Split(Path.DirectorySeparatorChar).Contains("obj")).Select(File.ReadAllText),
        ];
        var types = sources
            .SelectMany(static text => Names(TypeName(), text).Select(type => (Name: type, Space: Names(Space(), text).Single())))
            .ToLookup(static type => type.Name, static type => $"{type.Space}.{type.Name}");
        var categories = sources.SelectMany(static text => Names(TypedLogger(), text)).SelectMany(name => types[name])
            .Concat(sources.SelectMany(static text => Names(NamedLogger(), text))).Distinct();
        var events = sources.SelectMany(static text => Names(EventName(), text)).CountBy(static name => name)
            .Select(static pair => $"{pair.Key} {pair.Value}");

        string[] actual = [.. categories, .. events];
        string list = Path.Combine(RepositoryRoot.Path, "tests", "ZooKeeperFrontend.Tests", "LogNames.txt");
        string[] recorded = File.ReadAllLines(list);
        Assert.Equal("", string.Join('\n', recorded.Except(actual).Select(static line => $"missing: {line}")
            .Concat(actual.Except(recorded).Select(static line => $"new: {line}"))));
    }

    private static IEnumerable<string> Names(Regex pattern, string text) =>
        pattern.Matches(text).Select(static match => match.Groups["name"].Value);

    [GeneratedRegex(@"^namespace (?<name>[\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Space();

    [GeneratedRegex(@"^(?:public|internal)[\w ]* (?:class|interface|record) (?<name>\w+)", RegexOptions.Multiline)]
    private static partial Regex TypeName();

    [GeneratedRegex(@"(?:ILogger|CreateLogger)<(?<name>\w+)>")]
    private static partial Regex TypedLogger();

    [GeneratedRegex("CreateLogger\\(\"(?<name>[\\w.]+)\"")]
    private static partial Regex NamedLogger();

    [GeneratedRegex("""\[LoggerMessage.*?(?:EventName = (?:"|nameof\()|partial void )(?<name>\w+)""", RegexOptions.Singleline)]
    private static partial Regex EventName();
}
