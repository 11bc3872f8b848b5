using Coordination.Hosting.Options;

namespace Coordination.Tool.Commands;

/// <summary>The lines of standard input, in UTF-8, or in UTF-16 with a byte order mark.</summary>
internal static class ScriptInput
{
    // One reader for the process, because `txn` in a script of the shell reads the rest of that script.
    private static readonly StreamReader s_reader = new(Console.OpenStandardInput());

    /// <summary>The number of the line that was read last; 0 before the first.</summary>
    public static int LineNumber { get; private set; }

    /// <summary>Reads a line that is neither empty nor a comment. Reading from a pipe cannot be cancelled.</summary>
    /// <returns>Null at the end of the input.</returns>
    /// <exception cref="ToolException">The line cannot be decoded.</exception>
    public static string? ReadLine()
    {
        while (s_reader.ReadLine() is { } line)
        {
            LineNumber++;
            if (line.TrimStart() is [] or ['#', ..])
                continue;
            return line.AsSpan().ContainsAny(TextFile.Undecodable, '\0')
                ? throw new ToolException(ExitCode.Usage, $"standard input has {TextFile.SaveAsUtf8}")
                : line;
        }
        return null;
    }
}
