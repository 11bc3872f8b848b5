using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace Coordination.Inspection.Searching;

/// <summary>The lines of a znode's data that match, with their numbers from 1. Binary data has no lines.</summary>
internal sealed record DataMatch(bool IsBinary, IReadOnlyList<(int Number, string Text)> Lines);

/// <summary>What <c>grep</c> and the console search for in the data of znodes.</summary>
internal sealed class DataPattern
{
    private readonly Regex _regex;

    /// <param name="pattern">A regular expression, or plain text.</param>
    /// <param name="isFixed">Whether it is plain text.</param>
    /// <param name="ignoresCase">Whether upper and lower case are equal.</param>
    /// <exception cref="OperationException">The expression is invalid, or needs backtracking.</exception>
    public DataPattern(string pattern, bool isFixed, bool ignoresCase)
    {
        // This engine needs linear time for any pattern.
        var options = RegexOptions.NonBacktracking | RegexOptions.CultureInvariant;
        if (ignoresCase)
            options |= RegexOptions.IgnoreCase;
        try
        {
            _regex = new Regex(isFixed ? Regex.Escape(pattern) : pattern, options);
        }
        catch (Exception exception) when (exception is ArgumentException or NotSupportedException)
        {
            string cause = exception is RegexParseException invalid
                ? string.Create(CultureInfo.InvariantCulture, $"{invalid.Error} at character {invalid.Offset}")
                : "it has a lookaround, a backreference or another construct that needs backtracking, or is too large";
            throw new OperationException(FailureKind.Invalid, isFixed
                ? "the text is too long for a search"
                : $"'{pattern}' is not a supported regular expression: {cause}; -F searches for plain text");
        }
    }

    /// <returns>Null if the data does not match.</returns>
    public DataMatch? Find(ReadOnlySpan<byte> data)
    {
        string text = Encoding.UTF8.GetString(data);
        if (data.Contains((byte)0) || !Utf8.IsValid(data))
            return _regex.IsMatch(text) ? new DataMatch(IsBinary: true, []) : null;
        var lines = new List<(int, string)>();
        int number = 0;
        foreach (var range in text.AsSpan().Split('\n'))
        {
            var line = text.AsSpan()[range];
            number++;
            // The text after the last line feed is not a line if it is empty.
            if (line.IsEmpty && range.End.Value == text.Length)
                break;
            line = line.TrimEnd('\r');
            if (_regex.IsMatch(line))
                lines.Add((number, line.ToString()));
        }
        return lines.Count > 0 ? new DataMatch(IsBinary: false, lines) : null;
    }
}
