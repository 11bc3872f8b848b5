using System.Globalization;
using Coordination.Storage.Disks;

namespace Coordination.Storage.Segments;

/// <summary>The subfolder <c>segments-ID</c>, which has the segments and the bounds of one log.</summary>
/// <param name="parent">The data folder.</param>
/// <param name="file">The file that names the subfolder.</param>
internal sealed class SegmentFolder(string parent, LogFile file)
{
    private const string Prefix = "segments-";
    private const string Suffix = ".segment";

    public LogFile File => file;

    public string Path { get; } = System.IO.Path.Combine(parent, $"{Prefix}{file.Id:x16}");

    public string BoundsPath => System.IO.Path.Combine(Path, "bounds");

    public static bool IsName(string name) => name.StartsWith(Prefix, StringComparison.Ordinal)
        && name[Prefix.Length..] is { Length: 16 } id && id.All(char.IsAsciiHexDigit);

    /// <summary>Lists the names of such subfolders, except the one that a log names.</summary>
    public static List<string> List(string parent, LogFile? except = null)
    {
        string? kept = except is null ? null : new SegmentFolder(parent, except).Path;
        return
        [
            .. Directory.EnumerateDirectories(parent, $"{Prefix}*").Where(path => path != kept)
                .Select(static path => System.IO.Path.GetFileName(path)).Where(IsName),
        ];
    }

    /// <summary>Deletes such subfolders. No start may use their logs again.</summary>
    public static void DeleteAll(string parent, LogFile? except = null)
    {
        foreach (string name in List(parent, except))
            Directory.Delete(System.IO.Path.Combine(parent, name), recursive: true);
    }

    /// <summary>Moves such subfolders durably, so that their log.db can follow.</summary>
    public static void MoveAll(string from, string to)
    {
        foreach (string name in List(from))
            DiskRename.MoveFolder(System.IO.Path.Combine(from, name), System.IO.Path.Combine(to, name));
        DiskSync.FlushFolder(to);
    }

    public string PathOf(long number) =>
        System.IO.Path.Combine(Path, string.Create(CultureInfo.InvariantCulture, $"{number:d10}{Suffix}"));

    /// <summary>Lists the numbers of all segment files in ascending order, including spare ones.</summary>
    public List<long> ListNumbers()
    {
        try
        {
            return [.. Directory.EnumerateFiles(Path, $"*{Suffix}").Select(NumberOf).Where(static number => number > 0).Order()];
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw FileErrors.OfRead(Path, failure);
        }
    }

    /// <summary>Makes the names of the files durable.</summary>
    public void Flush()
    {
        try
        {
            DiskSync.FlushFolder(Path);
        }
        catch (IOException failure) when (!FileErrors.IsInaccessible(failure))
        {
            throw FileErrors.OfFlush(failure);
        }
    }

    // Returns 0 for a file of another program.
    private long NumberOf(string path)
    {
        string name = System.IO.Path.GetFileNameWithoutExtension(path);
        return long.TryParse(name, CultureInfo.InvariantCulture, out long number) && PathOf(number) == path ? number : 0;
    }
}
