using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary>The data of a write: an argument, a file, or standard input.</summary>
internal sealed class DataInput
{
    public const string DataArgument = "DATA";

    private const string StandardInput = "-";
    private const int BufferSize = 64 * 1024;

    private readonly Argument<string?> _data = new(DataArgument)
    {
        Description = "the data, as text in UTF-8",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string> _file = FileOption.Create("--file", "read the data from this file; - for standard input");

    public void AddTo(Command command)
    {
        _file.Aliases.Add("-f");
        command.Arguments.Add(_data);
        command.Options.Add(_file);
    }

    /// <summary>Reads the data; null if none was given.</summary>
    public async Task<byte[]?> ReadAsync(ParseResult arguments, int maxLength, CancellationToken cancellationToken)
    {
        string? data = arguments.GetValue(_data);
        string? file = arguments.GetValue(_file);
        if (data is not null && file is not null)
            throw new ToolException(ExitCode.Usage, "DATA and --file exclude each other");
        // .NET has put it where the argument was not UTF-8.
        if (data?.Contains('\uFFFD', StringComparison.Ordinal) == true)
            throw new ToolException(ExitCode.Usage, "DATA is not valid UTF-8; use --file for binary data");
        bool isLiteral = arguments.Tokens.Any(static token => token.Type == TokenType.DoubleDash);
        if (data is ['-', '-' or (>= 'a' and <= 'z'), ..] && !isLiteral)
        {
            // Without its value, which can be a password.
            throw new ToolException(ExitCode.Usage, $"there is no option '{data.Split('=')[0]}'; if it is data, put -- before it");
        }
        if (data == StandardInput && !isLiteral && ToolHost.Current.IsInputRedirected)
            Messages.Warning("the data is the character '-'. '--file -' reads standard input; '-- -' avoids this warning");
        if (file is null)
            return data is null ? null : Encoding.UTF8.GetBytes(data);
        byte[] bytes = file == StandardInput && !ToolHost.Current.IsInputRedirected
            ? await ReadTerminalAsync(cancellationToken)
            // Reading from a pipe cannot be cancelled.
            : await Task.Run(() => Read(file, maxLength), CancellationToken.None).WaitAsync(cancellationToken);
        return bytes.Length <= maxLength ? bytes : throw new ToolException(
            ExitCode.Failure, $"the data is too long: a request has at most {maxLength} bytes; {RequestLimit.Remedy}");
    }

    private static byte[] Read(string file, int maxLength)
    {
        using var input = file == StandardInput ? ToolHost.Current.OpenStandardInput() : LocalFiles.OpenRead(file);
        using var data = new MemoryStream();
        byte[] buffer = new byte[BufferSize];
        while (data.Length <= maxLength && input.Read(buffer) is > 0 and var count)
            data.Write(buffer, 0, count);
        return data.ToArray();
    }

    private static async Task<byte[]> ReadTerminalAsync(CancellationToken cancellationToken)
    {
        Messages.Hint("Type the data, and Ctrl-D in a new line to end it.");
        var text = new StringBuilder();
        while (await TerminalInput.ReadLineAsync(cancellationToken) is { } line)
            text.Append(line).Append('\n');
        return Encoding.UTF8.GetBytes(text.ToString());
    }
}
