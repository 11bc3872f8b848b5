using System.Text;
using System.Text.Json;

namespace Coordination.Tool.Commands.Data.Files;

/// <summary>Reads JSON. Comments and trailing commas are allowed.</summary>
internal sealed class JsonTokens(TextReader file) : IFileTokens
{
    private readonly Utf8Window _window = new(file);
    private JsonReaderState _state = new(new JsonReaderOptions { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip });
    private bool _isAtEnd;
    private int _skippedLines;

    public FileToken Token { get; private set; }

    public string Text { get; private set; } = "";

    public int Line { get; private set; } = 1;

    public void Read()
    {
        while (!TryRead())
        {
            if (_isAtEnd)
            {
                Token = FileToken.End;
                return;
            }
            _isAtEnd = !_window.Fill();
        }
    }

    private bool TryRead()
    {
        var reader = new Utf8JsonReader(_window.Unread, _isAtEnd, _state);
        bool isRead;
        try
        {
            isRead = reader.Read();
            if (isRead)
                Take(ref reader);
        }
        catch (JsonException exception)
        {
            // The message ends with the position.
            throw new FileSyntaxException((int)(exception.LineNumber ?? 0) + 1, exception.Message.Split(" LineNumber:")[0]);
        }
        _state = reader.CurrentState;
        _skippedLines += _window.Unread[..(int)reader.BytesConsumed].Count((byte)'\n');
        _window.Skip((int)reader.BytesConsumed);
        return isRead;
    }

    private void Take(ref Utf8JsonReader reader)
    {
        Line = _skippedLines + _window.Unread[..(int)reader.TokenStartIndex].Count((byte)'\n') + 1;
        Token = reader.TokenType switch
        {
            JsonTokenType.StartObject => FileToken.MappingStart,
            JsonTokenType.EndObject => FileToken.MappingEnd,
            JsonTokenType.StartArray => FileToken.SequenceStart,
            JsonTokenType.EndArray => FileToken.SequenceEnd,
            JsonTokenType.Null => FileToken.Null,
            _ => FileToken.Text,
        };
        if (Token != FileToken.Text)
            return;
        try
        {
            // As in YAML, the text of a number or a boolean is what the file has.
            Text = reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName
                ? reader.GetString()! : Encoding.UTF8.GetString(reader.ValueSpan);
        }
        catch (InvalidOperationException)
        {
            throw new FileSyntaxException(Line, "the text is not valid Unicode");
        }
    }

    /// <summary>The part of a text that was read but not processed yet, in the encoding that the JSON reader needs.</summary>
    private sealed class Utf8Window(TextReader text)
    {
        private readonly Encoder _encoder = Encoding.UTF8.GetEncoder();
        private char[] _characters = new char[16 * 1024];
        private byte[] _bytes = [];
        private int _start;
        private int _end;

        public ReadOnlySpan<byte> Unread => _bytes.AsSpan(_start.._end);

        public void Skip(int count) => _start += count;

        /// <summary>Reads more of the text; false at its end.</summary>
        public bool Fill()
        {
            var unread = Unread;
            // The reader scans an incomplete token again after each call, so a long token must take few calls.
            if (_characters.Length < unread.Length)
                _characters = new char[unread.Length];
            int read = text.ReadBlock(_characters);
            int length = unread.Length + Encoding.UTF8.GetMaxByteCount(read);
            if (_bytes.Length < length)
                _bytes = new byte[length];
            unread.CopyTo(_bytes);
            _start = 0;
            _end = unread.Length + _encoder.GetBytes(_characters.AsSpan(0, read), _bytes.AsSpan(unread.Length), flush: false);
            return read > 0;
        }
    }
}
