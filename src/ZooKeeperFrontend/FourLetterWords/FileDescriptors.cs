namespace Coordination.ZooKeeperFrontend.FourLetterWords;

/// <summary>The number of files that the process has open, and its limit; -1 where the system does not provide them.</summary>
internal static class FileDescriptors
{
    private const string Limits = "/proc/self/limits";
    private const string Open = "/proc/self/fd";

    public static long OpenCount() => Directory.Exists(Open) ? Directory.EnumerateFileSystemEntries(Open).Count() : -1;

    public static long MaxCount()
    {
        if (!File.Exists(Limits))
            return -1;
        string? line = File.ReadLines(Limits).FirstOrDefault(line => line.StartsWith("Max open files", StringComparison.Ordinal));
        var columns = line?.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return columns is { Length: > 3 } && long.TryParse(columns[3], out long limit) ? limit : -1;
    }
}
