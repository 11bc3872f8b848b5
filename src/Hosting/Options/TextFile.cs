namespace Coordination.Hosting.Options;

/// <summary>Reads text files in UTF-8, or in UTF-16 with a byte order mark.</summary>
internal static class TextFile
{
    /// <summary>Replaces bytes that are not UTF-8. It is an error in a value, but not in a comment.</summary>
    public const char Undecodable = '\uFFFD';

    /// <summary>The error message for <see cref="Undecodable"/>.</summary>
    public const string SaveAsUtf8 = "a character that is not UTF-8: save the file as UTF-8";

    /// <exception cref="FormatException">The file is binary, or UTF-16 without a byte order mark.</exception>
    public static string Read(string path) => Read(path, out _);

    /// <param name="path">The file.</param>
    /// <param name="isPipe">Whether the file can be read only once.</param>
    /// <inheritdoc cref="Read(string)"/>
    public static string Read(string path, out bool isPipe)
    {
        // Takes no lock that would make another program fail to write or replace the file.
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var reader = new StreamReader(file);
        isPipe = !file.CanSeek;
        string text = reader.ReadToEnd();
        return text.Contains('\0') ? throw new FormatException("it contains NUL bytes: save the file as UTF-8") : text;
    }

    /// <summary>Returns the line number of a position.</summary>
    public static int LineAt(string text, int position) => 1 + text.AsSpan(0, position).Count('\n');
}
