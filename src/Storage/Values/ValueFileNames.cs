using System.Buffers;
using System.Globalization;
using System.Security.Cryptography;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Values;

/// <summary>The names of value files: <c>log.db-values-ID-NUMBER</c>.</summary>
/// <remarks>The random id tells the files of one log.db from those of another. The incarnation would not, because all servers of an
/// ensemble have the same.</remarks>
internal static class ValueFileNames
{
    private const string Start = $"{LogFile.Name}-values-";
    private const int IdLength = 16;
    private const int MaxDigits = 18;

    private static readonly SearchValues<char> _hexDigits = SearchValues.Create("0123456789abcdef");

    /// <summary>Returns what precedes the number in the names of one log's files.</summary>
    public static string NewPrefix() => $"{Start}{RandomNumberGenerator.GetHexString(IdLength, lowercase: true)}-";

    /// <summary>Whether a text is such a name. No other text of a damaged log may become a path.</summary>
    public static bool IsValid(ReadOnlySpan<char> name)
    {
        if (!name.StartsWith(Start, StringComparison.Ordinal))
            return false;
        var rest = name[Start.Length..];
        return rest.IndexOfAnyExcept(_hexDigits) == IdLength
            && rest[IdLength..] is ['-', .. { Length: > 0 and <= MaxDigits } number]
            && !number.ContainsAnyExceptInRange('0', '9');
    }

    public static long NumberOf(string name) => long.Parse(name.AsSpan(name.LastIndexOf('-') + 1), CultureInfo.InvariantCulture);

    /// <summary>Lists the value files of all logs in a folder.</summary>
    public static List<string> List(string folder) =>
    [
        .. Directory.EnumerateFiles(folder, $"{Start}*").Select(static path => Path.GetFileName(path))
            .Where(static name => IsValid(name)).OrderBy(NumberOf),
    ];

    /// <summary>Deletes them. No start may use the folder's log again.</summary>
    public static void DeleteAll(string folder)
    {
        foreach (string name in List(folder))
            File.Delete(Path.Combine(folder, name));
    }
}
