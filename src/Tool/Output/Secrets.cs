using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;

namespace Coordination.Tool.Output;

/// <summary>Removes passwords from the arguments that error messages quote.</summary>
internal static partial class Secrets
{
    private const string Hidden = "***";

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

    [GeneratedRegex(@"(?<=\bdigest:[^:\s]*:)\S+?(?=(:[cdrwa]{1,5})?(\s|$))")]
    private static partial Regex DigestEntry();
}
