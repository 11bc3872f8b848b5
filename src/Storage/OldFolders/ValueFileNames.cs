using System.Buffers;
using Coordination.Storage.Segments;

namespace Coordination.Storage.OldFolders;

/// <summary>The names of value files: <c>log.db-values-ID-NUMBER</c>.</summary>
/// <remarks>The random id tells the files of one log.db from those of another. The incarnation would not, because all servers of an
/// ensemble have the same.</remarks>
internal static class ValueFileNames
{
    private const string Start = $"{LogFile.Name}-values-";
    private const int IdLength = 16;
    private const int MaxDigits = 18;

    private static readonly SearchValues<char> _hexDigits = SearchValues.Create("0123456789abcdef");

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

    /// <summary>Lists the value files of all logs in a folder.</summary>
    public static List<string> List(string folder) =>
    [
        .. Directory.EnumerateFiles(folder, $"{Start}*").Select(static path => Path.GetFileName(path))
            .Where(static name => IsValid(name)),
    ];

    /// <summary>Deletes them. No start may use the folder's log again.</summary>
    public static void DeleteAll(string folder)
    {
        foreach (string name in List(folder))
            File.Delete(Path.Combine(folder, name));
    }
}
