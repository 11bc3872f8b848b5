using System.Globalization;
using System.Text;

namespace Coordination.Inspection;

/// <summary>Makes text from the server harmless for a terminal.</summary>
internal static class Printable
{
    /// <summary>Replaces control characters, line breaks and invisible formatting characters by escapes.</summary>
    public static string Line(string text) => Escape(text, areLinesAllowed: false);

    /// <summary>As <see cref="Line"/>, but keeps line feeds and tabs.</summary>
    public static string Lines(string text) => Escape(text, areLinesAllowed: true);

    /// <summary>Decodes data as UTF-8 and keeps its line feeds and tabs. Bytes that are not UTF-8 become <c>\xNN</c>.</summary>
    public static string Data(ReadOnlySpan<byte> data)
    {
        var text = new StringBuilder(data.Length);
        while (!data.IsEmpty)
        {
            bool isValid = Rune.DecodeFromUtf8(data, out var rune, out int length) == System.Buffers.OperationStatus.Done;
            if (isValid)
                Append(text, rune, areLinesAllowed: true);
            else
                foreach (byte invalid in data[..length])
                    text.Append(CultureInfo.InvariantCulture, $"\\x{invalid:x2}");
            data = data[length..];
        }
        return text.ToString();
    }

    private static string Escape(string text, bool areLinesAllowed)
    {
        if (text.All(static character => character is >= ' ' and <= '~'))
            return text;
        var escaped = new StringBuilder(text.Length);
        foreach (var rune in text.EnumerateRunes())
            Append(escaped, rune, areLinesAllowed);
        return escaped.ToString();
    }

    private static void Append(StringBuilder text, Rune rune, bool areLinesAllowed)
    {
        if (IsPrintable(rune) || (areLinesAllowed && rune.Value is '\n' or '\t'))
            text.Append(rune.ToString());
        else if (rune.Value <= 0xFF)
            text.Append(CultureInfo.InvariantCulture, $"\\x{rune.Value:x2}");
        else
            text.Append(CultureInfo.InvariantCulture, $"\\u{{{rune.Value:x}}}");
    }

    private static bool IsPrintable(Rune rune) => Rune.GetUnicodeCategory(rune) is not (
        UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator
        or UnicodeCategory.PrivateUse or UnicodeCategory.OtherNotAssigned);
}
