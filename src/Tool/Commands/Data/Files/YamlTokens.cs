using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Coordination.Tool.Commands.Data.Files;

/// <summary>Reads YAML.</summary>
/// <remarks>A plain scalar is the text that the file has, not a number or a boolean.</remarks>
internal sealed class YamlTokens(TextReader file) : IFileTokens
{
    private static readonly TagName s_textTag = new("tag:yaml.org,2002:str");

    private readonly Parser _parser = new(new YamlLines(file));
    private bool _hasDocument;

    public FileToken Token { get; private set; }

    public string Text { get; private set; } = "";

    public int Line { get; private set; } = 1;

    public void Read()
    {
        while (MoveNext())
        {
            var found = _parser.Current!;
            Line = (int)found.Start.Line;
            if (found is NodeEvent { Tag.IsEmpty: false } node && node.Tag != s_textTag)
                throw new FileSyntaxException(Line, $"the tag {node.Tag} is not supported; binary data has the form {{base64: AAEC}}");
            switch (found)
            {
                case AnchorAlias:
                    throw new FileSyntaxException(Line, "aliases are not supported; quote text that begins with *");
                case DocumentStart when _hasDocument:
                    throw new FileSyntaxException(Line, "the file has a second document");
                case DocumentStart:
                    _hasDocument = true;
                    break;
                case MappingStart:
                    Token = FileToken.MappingStart;
                    return;
                case MappingEnd:
                    Token = FileToken.MappingEnd;
                    return;
                case SequenceStart:
                    Token = FileToken.SequenceStart;
                    return;
                case SequenceEnd:
                    Token = FileToken.SequenceEnd;
                    return;
                case Scalar scalar:
                    Text = scalar.Value;
                    Token = IsNull(scalar) ? FileToken.Null : FileToken.Text;
                    return;
            }
        }
        Token = FileToken.End;
    }

    private static bool IsNull(Scalar scalar) =>
        scalar is { Style: ScalarStyle.Plain, Tag.IsEmpty: true, Value: "" or "~" or "null" or "Null" or "NULL" };

    private bool MoveNext()
    {
        try
        {
            return _parser.MoveNext();
        }
        catch (YamlException exception)
        {
            // For text without its closing quote, the cause is at the start.
            bool isUnfinished = exception.Message.Contains("end of stream", StringComparison.Ordinal);
            string hint = exception.Message.Contains("invalid mapping", StringComparison.Ordinal) ? " Text that contains ': ' needs quotes." : "";
            throw new FileSyntaxException((int)(isUnfinished ? exception.Start : exception.End).Line, exception.Message + hint);
        }
        catch (InvalidOperationException)
        {
            // The parser throws it for some unfinished flow collections.
            throw new FileSyntaxException((int)(_parser.Current?.End.Line ?? 1), "the file is not valid YAML after this line");
        }
    }
}
