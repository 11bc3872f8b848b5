namespace Coordination.Tool.Commands.Data.Files;

internal enum FileToken
{
    MappingStart,
    MappingEnd,
    SequenceStart,
    SequenceEnd,
    Text,
    Null,
    End,
}

/// <summary>The tokens that a JSON and a YAML file have in common, read one at a time.</summary>
internal interface IFileTokens
{
    FileToken Token { get; }

    /// <summary>The text of <see cref="FileToken.Text"/>.</summary>
    string Text { get; }

    /// <summary>The line of the token, from 1.</summary>
    int Line { get; }

    /// <summary>Reads the next token.</summary>
    /// <exception cref="FileSyntaxException">The file is invalid.</exception>
    void Read();
}

/// <summary>A file is invalid.</summary>
internal sealed class FileSyntaxException(int line, string cause) : Exception(cause)
{
    /// <summary>The line, from 1.</summary>
    public int Line { get; } = line;
}
