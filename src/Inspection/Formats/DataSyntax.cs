using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using System.Xml;

namespace Coordination.Inspection.Formats;

/// <summary>The first error in data.</summary>
/// <param name="Line">The number of its line, from 1.</param>
/// <param name="Cause">A sentence that can quote the data.</param>
internal sealed record SyntaxError(long Line, string Cause);

/// <summary>Finds out whether a change breaks JSON, XML or YAML.</summary>
/// <remarks>The readers build no tree and expand no entities or aliases, so nesting and references cannot exhaust the stack or the
/// memory.</remarks>
internal static partial class DataSyntax
{
    private const int MaxCauseLength = 300;

    /// <summary>Describes the error in the new data of a znode; null if it has none, or if the old data had no valid
    /// format.</summary>
    public static string? FindBreakage(string path, ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        string? format = FormatOf(path, before);
        var error = format switch
        {
            "JSON" => CheckJson(after),
            "XML" => CheckXml(after),
            "YAML" => CheckYaml(after, out _),
            _ => null,
        };
        if (error is null)
            return null;
        string cause = error.Cause.Length > MaxCauseLength ? error.Cause[..MaxCauseLength] + "…" : error.Cause;
        return $"The data was valid {format}, and no longer is. Line {error.Line}: {cause}";
    }

    private static string? FormatOf(string path, ReadOnlySpan<byte> data)
    {
        // YAML includes JSON, so only the name shows that such data may become other YAML.
        bool isNamedYaml = path.EndsWith(".yaml", StringComparison.OrdinalIgnoreCase)
            || path.EndsWith(".yml", StringComparison.OrdinalIgnoreCase);
        return WithoutPreamble(data).TrimStart(" \t\r\n"u8) switch
        {
            [(byte)'{' or (byte)'[', ..] when !isNamedYaml => CheckJson(data) is null ? "JSON" : null,
            [(byte)'<', ..] when CheckXml(data) is null => "XML",
            // Nearly any text is a scalar of YAML.
            _ => CheckYaml(data, out bool hasCollection) is null && (hasCollection || isNamedYaml) ? "YAML" : null,
        };
    }

    private static SyntaxError? CheckJson(ReadOnlySpan<byte> data)
    {
        if (CheckEncoding(data) is { } error)
            return error;
        var reader = new Utf8JsonReader(WithoutPreamble(data), new JsonReaderOptions { MaxDepth = int.MaxValue });
        try
        {
            while (reader.Read())
            {
            }
            return null;
        }
        catch (JsonException e)
        {
            return new SyntaxError((e.LineNumber ?? 0) + 1, CauseOf(e));
        }
    }

    private static SyntaxError? CheckXml(ReadOnlySpan<byte> data)
    {
        var settings = new XmlReaderSettings { DtdProcessing = DtdProcessing.Ignore, XmlResolver = null };
        try
        {
            using var reader = XmlReader.Create(new MemoryStream(data.ToArray()), settings);
            while (reader.Read())
            {
            }
            return null;
        }
        catch (Exception e) when (e is XmlException or ArgumentException)
        {
            string note = data.IndexOf("<!ENTITY"u8) >= 0 ? " This check does not read the declarations of entities." : "";
            return new SyntaxError(Math.Max(1, (e as XmlException)?.LineNumber ?? 1), CauseOf(e) + note);
        }
    }

    private static SyntaxError? CheckYaml(ReadOnlySpan<byte> data, out bool hasCollection)
    {
        hasCollection = false;
        return CheckEncoding(data) ?? YamlSyntax.Check(Encoding.UTF8.GetString(WithoutPreamble(data)), out hasCollection);
    }

    // The reader of JSON accepts invalid UTF-8 in strings, and that of YAML takes a null character for the end.
    private static SyntaxError? CheckEncoding(ReadOnlySpan<byte> data)
    {
        long line = 1;
        foreach (var range in data.Split((byte)'\n'))
        {
            if (!Utf8.IsValid(data[range]))
                return new SyntaxError(line, "The text is not UTF-8.");
            if (data[range].Contains((byte)0))
                return new SyntaxError(line, "The text contains a null character.");
            line++;
        }
        return null;
    }

    private static ReadOnlySpan<byte> WithoutPreamble(ReadOnlySpan<byte> data) =>
        data.StartsWith(Encoding.UTF8.Preamble) ? data[Encoding.UTF8.Preamble.Length..] : data;

    private static string CauseOf(Exception exception) => ForProgrammers().Replace(exception.Message, "");

    // The position, which JSON's reader counts from 0, and advice about the settings of the readers.
    [GeneratedRegex(@" LineNumber: \d+ \| BytePositionInLine: \d+\.$| Line \d+, position \d+\.$| Change the reader options\."
        + @"| which is not supported in this mode|Expected depth to be zero at the end of the JSON payload\. "
        + @"| Expected the input to start with a valid JSON token, when isFinalBlock is true\.")]
    private static partial Regex ForProgrammers();
}
