using System.Text;
using System.Text.RegularExpressions;

namespace Coordination.ZooKeeperFrontend.Authentication;

/// <summary>Translates the regular expressions of Java. What would match other texts in .NET is an error.</summary>
internal static partial class JavaPattern
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(1);

    private static readonly Dictionary<string, string> _classes = new()
    {
        [@"\p{Lower}"] = "a-z",
        [@"\p{Upper}"] = "A-Z",
        [@"\p{Alpha}"] = "a-zA-Z",
        [@"\p{Digit}"] = "0-9",
        [@"\p{Alnum}"] = "a-zA-Z0-9",
    };

    /// <param name="isWhole">Whether it must match a whole text, like Java's <c>matches</c>.</param>
    /// <exception cref="FormatException">The expression is invalid, or not supported.</exception>
    public static Regex Parse(string pattern, bool isWhole)
    {
        string translated = Translate(pattern);
        try
        {
            // With ECMAScript, \w and \d match only ASCII, as in Java. But unknown escapes are then no error.
            _ = new Regex(translated);
            return new Regex(isWhole ? $@"\A(?:{translated})\z" : translated, RegexOptions.ECMAScript, _timeout);
        }
        catch (RegexParseException e)
        {
            throw new FormatException($"the expression {pattern} is invalid or not supported ({e.Error})");
        }
    }

    /// <summary>Translates the replacement for the matches of an expression.</summary>
    /// <exception cref="FormatException">It is invalid.</exception>
    public static string ParseReplacement(string text, Regex pattern)
    {
        int groups = pattern.GetGroupNumbers().Length - 1;
        var result = new StringBuilder();
        for (int i = 0; i < text.Length; i++)
        {
            if (text[i] == '$')
            {
                int group = DigitAt(++i) is { } first && first <= groups
                    ? first : throw new FormatException($"the replacement {text} names no group of its expression after $");
                // Further digits belong to the number as long as there is such a group.
                for (; DigitAt(i + 1) is { } next && group * 10 + next <= groups; i++)
                    group = group * 10 + next;
                result.Append($"${{{group}}}");
                continue;
            }
            if (text[i] == '\\' && ++i == text.Length)
                throw new FormatException($"the replacement {text} ends with a backslash");
            result.Append(text[i], text[i] == '$' ? 2 : 1);
        }
        return result.ToString();

        int? DigitAt(int position) => position < text.Length && char.IsAsciiDigit(text[position]) ? text[position] - '0' : null;
    }

    private static string Translate(string pattern)
    {
        bool isInClass = false;
        return Part().Replace(pattern, part =>
        {
            switch (part.Value)
            {
                case ['\\', 'Q', ..]:
                    return string.Concat(part.Groups["quoted"].Value.Select(Literal));
                case ['\\', var character] when !char.IsAsciiLetterOrDigit(character):
                    return Literal(character);
                case var name when _classes.TryGetValue(name, out string? ranges):
                    return isInClass ? ranges : $"[{ranges}]";
                // Java has unions and intersections of classes, and numbers named groups in another order.
                case ['[', ..] or "&&" when isInClass:
                case ['(', ..] when !isInClass:
                case ['[', .., ']'] or @"\v":
                    throw new FormatException($"{part.Value} in the expression {pattern} is not supported");
                case ['[', ..] or "]":
                    isInClass = part.Value != "]";
                    break;
            }
            return part.Value;
        });

        static string Literal(char character) => $@"\u{(int)character:x4}";
    }

    [GeneratedRegex(@"\\Q(?<quoted>.*?)(?:\\E|\z)|\\p\{\w+\}|\\.|\[\^?\]?|\]|&&|\(\?<(?![=!])", RegexOptions.Singleline)]
    private static partial Regex Part();
}
