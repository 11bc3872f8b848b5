using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using Coordination.Spelling;
using Coordination.Tool.Commands.Shell;

namespace Coordination.Tool.Output;

/// <summary>Removes passwords from the arguments that error messages quote, and from the history of the shell.</summary>
internal static partial class Secrets
{
    public const string Hidden = "***";

    /// <summary>Hides the password in <c>digest:USER:PASSWORD:rw</c>.</summary>
    public static string HideInAcl(string text) => DigestEntry().Replace(text, Hidden);

    /// <summary>Hides what the parser quotes after a misspelt option, or after a space in a login.</summary>
    public static string HideInError(string message, ParseResult result)
    {
        string[] words = ["", "", .. result.Tokens.Select(static token => token.Value)];
        for (int i = 2; i < words.Length; i++)
        {
            string word = words[i];
            bool followsUnknownOption = words[i - 1].StartsWith('-') && result.Tokens[i - 3].Type is TokenType.Argument;
            bool isStray = followsUnknownOption || word.StartsWith('-') || result.UnmatchedTokens.Contains(word);
            if (words[i - 2] is "--digest" or "--sasl" or "--database" or "--log" && word is [not ('-' or '/'), ..])
                message = message.Replace($"'{word}'", $"'{Hidden}'").Replace($"/{word}", $"/{Hidden}");
            else if (isStray && word.IndexOfAny([':', '=']) is > 0 and var separator)
                message = message.Replace(word, word[..(separator + 1)] + Hidden);
        }
        return message;
    }

    /// <summary>Hides the passwords of logins, connection strings and ACLs in a command line.</summary>
    /// <returns>Null if the line has none.</returns>
    public static string? HideInLine(string line)
    {
        var words = CommandLineText.Parse(line).Words;
        bool hasSecret = false;
        for (int i = 0; i < words.Count; i++)
        {
            if (HideInWord(words[i], i > 0 ? words[i - 1] : "") is not { } hidden)
                continue;
            words[i] = hidden;
            hasSecret = true;
        }
        return hasSecret ? string.Join(' ', words.Select(static word => word == "" ? "''" : CommandLineText.Quote(word))) : null;
    }

    private static string? HideInWord(string word, string previous)
    {
        if (IsLoginOption(previous))
            return HideInLogin(word);
        if (word.IndexOfAny(['=', ':']) is > 0 and var separator && IsLoginOption(word[..separator]))
            return word[..(separator + 1)] + HideInLogin(word[(separator + 1)..]);
        if (DigestEntry().IsMatch(word))
            return HideInAcl(word);
        return DatabasePassword().IsMatch(word) ? DatabasePassword().Replace(word, Hidden) : null;
    }

    // A misspelt option is rejected, but its line is stored like any other.
    private static bool IsLoginOption(string word) => word.StartsWith('-') && ((string[])["digest", "sasl"])
        .Any(name => EditDistance.Between(word.TrimStart('-').ToLowerInvariant(), name) <= name.Length / 3);

    private static string HideInLogin(string login) => login[..(login.IndexOf(':') + 1)] + Hidden;

    // A password can contain any separator, so the rest of a connection string is hidden with it.
    [GeneratedRegex(@"(?<=(password|pwd|psw)\s*=).+|(?<=://[^:/]*:).*(?=@)", RegexOptions.IgnoreCase)]
    private static partial Regex DatabasePassword();

    [GeneratedRegex(@"(?<=\bdigest:[^:\s]*:)\S+?(?=(:[cdrwa]{1,5})?(\s|$))")]
    private static partial Regex DigestEntry();
}
