using System.Text;
using System.Text.Unicode;

namespace Coordination.WebConsole.Changing;

/// <summary>Converts between data and the text in an editor, so that saving changes only what the user has changed.</summary>
/// <remarks>Browsers send every line break as CR LF, and cannot edit control characters. So the format states the line breaks of
/// the data, and any other data is edited as hexadecimal bytes.</remarks>
internal static class EditableData
{
    public const string Text = "text";
    public const string WindowsText = "crlf";
    public const string Hex = "hex";

    public static (string Format, string Text) Encode(ReadOnlySpan<byte> data)
    {
        if (Utf8.IsValid(data))
        {
            string text = Encoding.UTF8.GetString(data);
            string format = text.Contains('\r') ? WindowsText : Text;
            if (!text.Any(static character => char.IsControl(character) && character is not ('\t' or '\n' or '\r'))
                && data.SequenceEqual(Decode(format, text)))
            {
                return (format, text);
            }
        }
        return (Hex, HexLines(data));
    }

    /// <exception cref="ConsoleException">The text does not have the format.</exception>
    public static byte[] Decode(string format, string text)
    {
        if (format is Text or WindowsText)
        {
            string lines = text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
            return Encoding.UTF8.GetBytes(format == Text ? lines : lines.Replace("\n", "\r\n", StringComparison.Ordinal));
        }
        if (format != Hex)
            throw ConsoleException.BadRequest($"The format must be {Text}, {WindowsText} or {Hex}.");
        string digits = string.Concat(text.Where(static character => !char.IsWhiteSpace(character)));
        return digits.Length % 2 == 0 && digits.All(char.IsAsciiHexDigit)
            ? Convert.FromHexString(digits)
            : throw ConsoleException.BadRequest("Each byte needs two hexadecimal digits, such as 00 ff 1a.");
    }

    public static string HexLines(ReadOnlySpan<byte> data)
    {
        var text = new StringBuilder(3 * data.Length);
        for (int i = 0; i < data.Length; i++)
            text.Append($"{data[i]:x2}").Append(i % 16 == 15 ? '\n' : ' ');
        return text.ToString().TrimEnd();
    }
}
