using System.Text;

namespace Coordination.Tool.Commands.Shell;

/// <summary>A command line as it is typed, with quotes and backslashes.</summary>
/// <remarks>As in zkCli, a quote inside a word is text, so JSON needs no further quotes.</remarks>
/// <param name="Words">Its words, without quotes.</param>
/// <param name="LastWordStart">Where the last word begins in the text; the end of the text if that is a space.</param>
internal sealed record CommandLineText(List<string> Words, int LastWordStart)
{
    /// <summary>Why the line must not run; null if it may.</summary>
    public string? Problem { get; private init; }

    /// <summary>Splits a command line. A quote that is not closed extends to the end.</summary>
    public static CommandLineText Parse(string text)
    {
        var words = new List<string>();
        StringBuilder? word = null;
        int start = text.Length;
        char quote = '\0';
        bool followsQuote = false;
        string? problem = null;
        for (int i = 0; i < text.Length; i++)
        {
            char character = text[i];
            if (quote == '\0' && char.IsWhiteSpace(character))
            {
                if (word is not null)
                    words.Add(word.ToString());
                word = null;
                start = text.Length;
                continue;
            }
            if (word is null)
            {
                word = new StringBuilder();
                start = i;
                followsQuote = false;
            }
            bool isQuote = quote == '\0' && character is '"' or '\'';
            if (character == quote)
            {
                (quote, followsQuote) = ('\0', true);
            }
            else if (isQuote && MayOpenQuote(text.AsSpan(start..i)))
            {
                quote = character;
            }
            else
            {
                // A shell would join the parts of 'it'\''s', and zkCli would split them.
                if (isQuote && followsQuote)
                    problem = "a word continues with a further quote. Put the whole word into one pair of quotes";
                if (character == '\\' && i + 1 < text.Length && IsEscaped(text[i + 1], quote))
                    i++;
                word.Append(text[i]);
            }
        }
        if (word is not null)
            words.Add(word.ToString());
        return new CommandLineText(words, start) { Problem = quote == '\0' ? problem : $"the quote {quote} is not closed" };
    }

    /// <summary>The words up to the one to complete, which is empty after a space.</summary>
    public static List<string> ParseIncomplete(string text)
    {
        var line = Parse(text);
        if (line.LastWordStart == text.Length)
            line.Words.Add("");
        return line.Words;
    }

    /// <summary>Escapes a word, so that <see cref="Parse"/> returns it.</summary>
    public static string Quote(string word)
    {
        var quoted = new StringBuilder(word.Length);
        foreach (char character in word)
        {
            if (IsEscaped(character, quote: '\0'))
                quoted.Append('\\');
            quoted.Append(character);
        }
        return quoted.ToString();
    }

    // At the beginning of a word, or of the value in --name=value.
    private static bool MayOpenQuote(ReadOnlySpan<char> before) =>
        before.IsEmpty || (before[0] == '-' && before.IndexOf('=') == before.Length - 1);

    private static bool IsEscaped(char character, char quote) => quote switch
    {
        '\0' => char.IsWhiteSpace(character) || character is '\'' or '"' or '\\',
        '"' => character is '"' or '\\' or '$' or '`',
        _ => false,
    };
}
