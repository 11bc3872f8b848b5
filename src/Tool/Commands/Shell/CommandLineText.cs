using System.Text;

namespace Coordination.Tool.Commands.Shell;

/// <summary>A command line as it is typed, with the quotes and backslashes of a shell.</summary>
/// <param name="Words">Its words, without quotes.</param>
/// <param name="LastWordStart">Where the last word begins in the text; the end of the text if that is a space.</param>
internal sealed record CommandLineText(List<string> Words, int LastWordStart)
{
    /// <summary>Splits a command line. A quote that is not closed extends to the end.</summary>
    public static CommandLineText Parse(string text)
    {
        var words = new List<string>();
        StringBuilder? word = null;
        int start = text.Length;
        char quote = '\0';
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
            }
            if (character == quote)
                quote = '\0';
            else if (quote == '\0' && character is '"' or '\'')
                quote = character;
            else if (character == '\\' && i + 1 < text.Length
                && (quote == '\0' || (quote == '"' && text[i + 1] is '"' or '\\' or '$' or '`')))
                word.Append(text[++i]);
            else
                word.Append(character);
        }
        if (word is not null)
            words.Add(word.ToString());
        return new CommandLineText(words, start);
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
            if (char.IsWhiteSpace(character) || character is '\'' or '"' or '\\')
                quoted.Append('\\');
            quoted.Append(character);
        }
        return quoted.ToString();
    }
}
