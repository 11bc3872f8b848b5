using System.Text.Json;
using System.Xml;
using System.Xml.Linq;
using Coordination.Inspection;

namespace Coordination.Tool.Output;

/// <summary>Prints JSON and XML with one value or element in each line.</summary>
internal static class IndentedData
{
    /// <exception cref="ToolException">The data is neither JSON nor XML.</exception>
    public static void Write(string path, ReadOnlyMemory<byte> data)
    {
        bool isXml = data.Span.TrimStart(" \t\r\n"u8).StartsWith("<"u8);
        try
        {
            if (isXml)
                WriteXml(data);
            else
                WriteJson(data);
        }
        catch (Exception exception) when (exception is JsonException or XmlException)
        {
            throw new ToolException(ExitCode.Failure, $"the data of {path} is not {(isXml ? "XML" : "JSON")}: {exception.Message}");
        }
    }

    private static void WriteJson(ReadOnlyMemory<byte> data)
    {
        using var document = JsonDocument.Parse(data);
        using var output = new JsonOutput();
        document.WriteTo(output.Writer);
        output.Complete();
    }

    private static void WriteXml(ReadOnlyMemory<byte> data)
    {
        // Its default settings reject entities, which XDocument would expand.
        using var reader = XmlReader.Create(new MemoryStream(data.ToArray()), new XmlReaderSettings { IgnoreWhitespace = true });
        var document = XDocument.Load(reader);
        using var output = StandardOutput.OpenText();
        if (document.Declaration is { } declaration)
            output.WriteLine(Printable.Line(declaration.ToString()));
        string text = document.ToString();
        output.WriteLine(StandardOutput.IsTerminal ? Printable.Lines(text) : text);
    }
}
