using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using System.Xml;
using System.Xml.Linq;
using Coordination.Inspection.Formats;

namespace Coordination.WebConsole.Reading;

/// <summary>The data of a znode as text for a page.</summary>
/// <param name="View">One of <see cref="Views"/>.</param>
/// <param name="Views">The views that suit the data, the best one first.</param>
/// <param name="Text">The text, with escapes for invisible characters.</param>
/// <param name="IsTruncated">Whether the text is only the beginning.</param>
public sealed partial record DataView(string View, IReadOnlyList<string> Views, string Text, bool IsTruncated)
{
    private const string Decoded = "decoded";
    private const int MaxPreview = 32 * 1024;
    private const int BytesPerLine = 16;

    // Indentation multiplies the length of deeply nested data.
    private const int MaxDepth = 32;

    /// <summary>What the view "decoded" has recognized, for the reader; null in other views.</summary>
    public string? Note { get; private init; }

    /// <summary>Creates the requested view, or the best one if that does not suit the data.</summary>
    internal static DataView Of(ReadOnlyMemory<byte> data, string requested, bool isComplete)
    {
        var decoded = DecodedData.Of(data.Span);
        var (kind, formatted) = Format(data);
        string[] views =
            formatted is not null ? [kind, "text", "bytes"] : IsText(data.Span) ? ["text", "bytes"] : ["bytes", "text"];
        if (decoded is not null)
            views = [Decoded, .. views];
        string view = views.Contains(requested) ? requested : views[0];
        var shown = view == Decoded ? Format(decoded!.Content).Text ?? decoded.Content : view == kind ? formatted : data;
        int length = isComplete ? shown.Length : Math.Min(shown.Length, view == "bytes" ? MaxPreview / 4 : MaxPreview);
        return new DataView(
            view, views, view == "bytes" ? Dump(shown.Span[..length]) : TextOf(shown.Span[..length]), length < shown.Length)
        {
            Note = view == Decoded ? $"Format: {NameOf(decoded!)}" : null,
        };
    }

    internal static string NameOf(DecodedData decoded) =>
        decoded.IsTruncated ? $"{decoded.Format} (only the first {decoded.Content.Length:N0} bytes are decoded)" : decoded.Format;

    /// <summary>Whether data is UTF-8 with so few control characters that it is more readable as text than as bytes.</summary>
    internal static bool IsText(ReadOnlySpan<byte> data)
    {
        int controls = 0;
        foreach (byte value in data)
            controls += value is < 0x20 and not ((byte)'\t' or (byte)'\n' or (byte)'\r') ? 1 : 0;
        return controls <= data.Length / 8 && Utf8.IsValid(data);
    }

    /// <summary>Decodes UTF-8 with escapes for other bytes and for invisible characters. CR LF is a line break.</summary>
    private static string TextOf(ReadOnlySpan<byte> data)
    {
        var text = new StringBuilder(data.Length);
        for (int end; (end = data.IndexOf("\r\n"u8)) >= 0; data = data[(end + 2)..])
            text.Append(Printable.Data(data[..end])).Append('\n');
        return text.Append(Printable.Data(data)).ToString();
    }

    private static (string Kind, byte[]? Text) Format(ReadOnlyMemory<byte> data)
    {
        var content = data.Span.StartsWith(Encoding.UTF8.Preamble) ? data[Encoding.UTF8.Preamble.Length..] : data;
        return content.Span.TrimStart(" \t\r\n"u8) switch
        {
            [(byte)'{' or (byte)'[', ..] => ("json", FormatJson(content)),
            [(byte)'<', ..] => ("xml", FormatXml(content)),
            _ => ("", null),
        };
    }

    private static byte[]? FormatJson(ReadOnlyMemory<byte> data)
    {
        try
        {
            using var document = JsonDocument.Parse(data, new JsonDocumentOptions { MaxDepth = MaxDepth });
            using var output = new MemoryStream();
            // The page encodes the text for HTML.
            var options = new JsonWriterOptions { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
            using (var writer = new Utf8JsonWriter(output, options))
                document.WriteTo(writer);
            return Utf8.IsValid(data.Span) ? RestoreSurrogates(output.ToArray()) : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    // The encoder escapes every character outside the basic plane, such as an emoji.
    private static byte[] RestoreSurrogates(byte[] json) => Encoding.UTF8.GetBytes(Escape().Replace(
        Encoding.UTF8.GetString(json), static match => match.Length == 2 ? match.Value : Regex.Unescape(match.Value)));

    [GeneratedRegex(@"\\\\|\\uD[89AB][0-9A-F]{2}\\uD[C-F][0-9A-F]{2}")]
    private static partial Regex Escape();

    // The default settings of the reader reject document types, whose entities it would otherwise expand.
    private static byte[]? FormatXml(ReadOnlyMemory<byte> data)
    {
        try
        {
            using (var depths = Open())
            {
                while (depths.Read())
                {
                    if (depths.Depth > MaxDepth)
                        return null;
                }
            }
            using var reader = Open();
            var document = XDocument.Load(reader);
            return Encoding.UTF8.GetBytes(document.Declaration is { } declaration ? $"{declaration}\n{document}" : $"{document}");
        }
        catch (Exception e) when (e is XmlException or ArgumentException)
        {
            return null;
        }

        XmlReader Open() => XmlReader.Create(new MemoryStream(data.ToArray()), new XmlReaderSettings { IgnoreWhitespace = true });
    }

    private static string Dump(ReadOnlySpan<byte> data)
    {
        var text = new StringBuilder();
        for (int offset = 0; offset < data.Length; offset += BytesPerLine)
        {
            var line = data.Slice(offset, Math.Min(BytesPerLine, data.Length - offset));
            text.Append($"{offset:x6} ");
            foreach (byte value in line)
                text.Append($" {value:x2}");
            text.Append(' ', 3 * (BytesPerLine - line.Length) + 2);
            foreach (byte value in line)
                text.Append(value is >= 0x20 and < 0x7f ? (char)value : '.');
            text.Append('\n');
        }
        return text.ToString();
    }
}
