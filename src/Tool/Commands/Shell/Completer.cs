using System.CommandLine;
using System.CommandLine.Completions;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Tool.Connecting;

namespace Coordination.Tool.Commands.Shell;

/// <summary>Completes the words of a command line: commands, options, their values, and the paths of znodes.</summary>
internal sealed class Completer(Command root)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);
    private static readonly ParserConfiguration s_parsing = new() { ResponseFileTokenReplacer = null };

    /// <summary>Lists what the last word can become.</summary>
    /// <param name="words">The words after the name of the program.</param>
    /// <param name="cancellationToken">Ends the request for the znodes.</param>
    /// <returns>The completions, sorted; null if the word can be the name of a file.</returns>
    public async Task<string[]?> CompleteAsync(IReadOnlyList<string> words, CancellationToken cancellationToken)
    {
        var command = root;
        Option? option = null;
        int arguments = 0;
        foreach (string word in words.SkipLast(1))
        {
            if (word == "--")
                return null;
            if (option is not null)
                option = null;
            else if (word.StartsWith('-'))
                option = Options(command).FirstOrDefault(known => HasName(known, word) && known.Arity.MinimumNumberOfValues > 0);
            else if (command.Subcommands.FirstOrDefault(subcommand => subcommand.Name == word) is { } subcommand)
                command = subcommand;
            else
                arguments++;
        }
        string last = words[^1];
        if (option is not null)
            return Values(option, last);
        if (last.StartsWith('-'))
            return Matches(Options(command).Select(static option => option.Name), last);
        if (command.Subcommands.Count > 0)
            return Matches(command.Subcommands.Where(static known => !known.Hidden).Select(static known => known.Name), last);
        if (arguments >= command.Arguments.Count)
            return [];
        return PathArgument.Is(command.Arguments[arguments])
            ? await FindZnodesAsync(words, cancellationToken) : Values(command.Arguments[arguments], last);
    }

    private static IEnumerable<Option> Options(Command command) => command.Options
        .Concat(command.Parents.OfType<Command>().SelectMany(static parent => parent.Options)
            .Where(static option => option.Recursive))
        .Where(static option => !option.Hidden);

    private static bool HasName(Option option, string name) => option.Name == name || option.Aliases.Contains(name);

    private static string[]? Values(Symbol symbol, string word)
    {
        // Enumerations are listed with the names of .NET, too.
        string[] values =
        [
            .. symbol.GetCompletions(CompletionContext.Empty).Select(static item => item.Label)
                .Where(static value => !value.Any(char.IsUpper)),
        ];
        return values.Length == 0 ? null : Matches(values, word);
    }

    private static string[] Matches(IEnumerable<string> values, string word) =>
        [.. values.Where(value => value.StartsWith(word, StringComparison.Ordinal)).Distinct().Order(StringComparer.Ordinal)];

    private async Task<string[]> FindZnodesAsync(IReadOnlyList<string> words, CancellationToken cancellationToken)
    {
        string word = words[^1];
        int slash = word.LastIndexOf('/');
        if (slash < 0 && CurrentZnode.Path is null or "/")
            return word.Length == 0 ? ["/"] : [];
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(s_timeout);
        try
        {
            var options = ConnectionOptions.Read(root.Parse([.. words.SkipLast(1)], s_parsing)) with { AllowReadOnly = true };
            await using var client = await CoordinationClient.ConnectAsync(options, limit.Token);
            var children = await client.GetChildrenAsync(CurrentZnode.Resolve(word[..(slash + 1)]), limit.Token);
            // A name that the terminal cannot show could not be typed either.
            return Matches(
                children.Names.Where(static name => Printable.Line(name) == name).Select(name => word[..(slash + 1)] + name), word);
        }
        catch (Exception exception) when (FailureMessage.Of(exception) is not null || limit.IsCancellationRequested)
        {
            return [];
        }
    }
}
