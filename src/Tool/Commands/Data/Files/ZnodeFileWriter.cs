using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using Coordination.Inspection.Copying;
using Coordination.Protocol;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Coordination.Tool.Commands.Data.Files;

/// <summary>Writes znodes to a file. Text stays readable; all other data is in base64.</summary>
internal abstract class ZnodeFileWriter
{
    public static ZnodeFileWriter Create(Stream file, bool isJson, bool isTerminal) =>
        isJson ? new JsonZnodeWriter(file, isTerminal) : new YamlZnodeWriter(file);

    public abstract void Write(ZnodeContent znode);

    /// <summary>Writes the end of the file.</summary>
    public abstract void Complete();

    /// <summary>Returns the key and the value for the type of a znode; null for a persistent one.</summary>
    protected static (string Key, string Value)? TypeOf(ZnodeContent znode) => znode.Options.Mode switch
    {
        CreateMode.Container => ("type", "container"),
        CreateMode.PersistentWithTimeToLive => ("ttl", $"{(long)znode.Options.TimeToLive!.Value.TotalMilliseconds}ms"),
        _ => null,
    };
}

internal sealed class JsonZnodeWriter : ZnodeFileWriter
{
    private const int FlushSize = 64 * 1024;

    private readonly Stream _file;
    private readonly Utf8JsonWriter _json;

    public JsonZnodeWriter(Stream file, bool isTerminal)
    {
        _file = file;
        // The relaxed encoder does not escape format characters, which can change what a terminal shows.
        var encoder = isTerminal ? JavaScriptEncoder.Default : JavaScriptEncoder.UnsafeRelaxedJsonEscaping;
        _json = new Utf8JsonWriter(file, new JsonWriterOptions { Indented = true, NewLine = "\n", Encoder = encoder });
        _json.WriteStartObject();
    }

    public override void Write(ZnodeContent znode)
    {
        string? text = ZnodeContent.TextOf(znode.Data.Span);
        if (znode.InheritsAcl && text is not null && TypeOf(znode) is null)
            WriteText(znode.Path, znode, text);
        else
        {
            _json.WriteStartObject(znode.Path);
            if (text is null)
                _json.WriteBase64String("base64", znode.Data.Span);
            else
                WriteText("text", znode, text);
            if (TypeOf(znode) is var (key, value))
                _json.WriteString(key, value);
            if (!znode.InheritsAcl)
            {
                _json.WriteStartArray("acl");
                foreach (var entry in znode.Acl)
                    _json.WriteStringValue(AclText.Format(entry));
                _json.WriteEndArray();
            }
            _json.WriteEndObject();
        }
        if (_json.BytesPending > FlushSize)
            _json.Flush();
    }

    public override void Complete()
    {
        _json.WriteEndObject();
        _json.Flush();
        _file.WriteByte((byte)'\n');
    }

    private void WriteText(string name, ZnodeContent znode, string text) =>
        _json.WriteString(name, znode.HasNullData ? null : text);
}

internal sealed partial class YamlZnodeWriter : ZnodeFileWriter
{
    private static readonly EmitterSettings s_settings = new(
        bestIndent: 2, bestWidth: int.MaxValue, isCanonical: false, maxSimpleKeyLength: 1024, skipAnchorName: true,
        indentSequences: true, newLine: "\n", useUtf16SurrogatePairs: false);

    private readonly EscapingWriter _text;
    private readonly Emitter _yaml;

    public YamlZnodeWriter(Stream file)
    {
        _text = new EscapingWriter(file);
        _yaml = new Emitter(_text, s_settings);
        _yaml.Emit(new StreamStart());
        _yaml.Emit(new DocumentStart(null, null, isImplicit: true));
        StartMapping();
    }

    public override void Write(ZnodeContent znode)
    {
        string? text = ZnodeContent.TextOf(znode.Data.Span);
        WriteScalar(znode.Path, isKey: true);
        if (znode.InheritsAcl && text is not null && TypeOf(znode) is null)
        {
            WriteData(znode, text);
            return;
        }
        StartMapping();
        WriteScalar(text is null ? "base64" : "text", isKey: true);
        if (text is null)
            Emit(Convert.ToBase64String(znode.Data.Span), ScalarStyle.Plain);
        else
            WriteData(znode, text);
        if (TypeOf(znode) is var (key, value))
        {
            WriteScalar(key, isKey: true);
            Emit(value, ScalarStyle.Plain);
        }
        if (!znode.InheritsAcl)
        {
            WriteScalar("acl", isKey: true);
            _yaml.Emit(new SequenceStart(AnchorName.Empty, TagName.Empty, isImplicit: true, SequenceStyle.Block));
            foreach (var entry in znode.Acl)
                WriteScalar(AclText.Format(entry));
            _yaml.Emit(new SequenceEnd());
        }
        _yaml.Emit(new MappingEnd());
    }

    public override void Complete()
    {
        _yaml.Emit(new MappingEnd());
        _yaml.Emit(new DocumentEnd(isImplicit: true));
        _yaml.Emit(new StreamEnd());
        _text.Dispose();
    }

    private void StartMapping() =>
        _yaml.Emit(new MappingStart(AnchorName.Empty, TagName.Empty, isImplicit: true, MappingStyle.Block));

    private void WriteData(ZnodeContent znode, string text)
    {
        if (znode.HasNullData)
            Emit("null", ScalarStyle.Plain);
        else
            WriteScalar(text);
    }

    private void WriteScalar(string text, bool isKey = false) => Emit(text, StyleOf(text, isKey));

    private void Emit(string text, ScalarStyle style) =>
        _yaml.Emit(new Scalar(AnchorName.Empty, TagName.Empty, text, style, isPlainImplicit: true, isQuotedImplicit: true));

    // The emitter itself would choose styles that do not preserve carriage returns and some other characters. Other programs must
    // not read text as a number or a boolean, and editors remove spaces at the ends of lines.
    private static ScalarStyle StyleOf(string text, bool isKey)
    {
        if (PlainText().IsMatch(text) && !ReservedWord().IsMatch(text))
            return ScalarStyle.Plain;
        if (text.Length == 0 || !text.All(static character => character == '\n' || IsPrintable(character)))
            return ScalarStyle.DoubleQuoted;
        if (!text.Contains('\n', StringComparison.Ordinal))
            return ScalarStyle.SingleQuoted;
        return isKey || text[0] is ' ' or '\n' || text[^1] == ' ' || text.Contains(" \n", StringComparison.Ordinal)
            ? ScalarStyle.DoubleQuoted : ScalarStyle.Literal;
    }

    private static bool IsPrintable(char character) =>
        character is (>= ' ' and < '\x7f') or (> '\xa0' and < '\u2000') or (> '\u206f' and < '\ud800')
        && !IsFormat(character);

    private static bool IsFormat(char character) => char.GetUnicodeCategory(character) == UnicodeCategory.Format;

    [GeneratedRegex(@"^[A-Za-z/](?:[A-Za-z0-9/._=@+();-]|:(?=[^ ])| (?=[^ ]))*\z")]
    private static partial Regex PlainText();

    [GeneratedRegex(@"^(?:y|n|yes|no|true|false|on|off|null)\z", RegexOptions.IgnoreCase)]
    private static partial Regex ReservedWord();

    /// <summary>Escapes invisible format characters, which the emitter does not. They occur only in double quotes.</summary>
    private sealed class EscapingWriter(Stream file)
        : StreamWriter(file, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false), bufferSize: 64 * 1024, leaveOpen: true)
    {
        public override void Write(char value)
        {
            if (IsFormat(value))
                Write("\\u" + ((int)value).ToString("X4", CultureInfo.InvariantCulture));
            else
                base.Write(value);
        }
    }
}
