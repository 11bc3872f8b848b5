namespace Coordination.Tool.Commands.Data.Files;

/// <summary>The files beside an <see cref="OutputFile"/> that hold its incomplete content.</summary>
internal static class TemporaryFiles
{
    private const string Suffix = ".tmp";

    // Not every file system has locks, so a file that is not locked may still be written.
    private static readonly TimeSpan s_minAge = TimeSpan.FromHours(1);

    public static string NewPath(string target) => $"{target}.{Guid.NewGuid():N}{Suffix}";

    /// <summary>Deletes those of killed commands. Otherwise a nightly backup with a timeout would fill its disk.</summary>
    /// <param name="target">A full path.</param>
    public static void DeleteAbandoned(string target) => IgnoreFailure(() =>
    {
        foreach (string file in Directory.EnumerateFiles(Path.GetDirectoryName(target)!, $"*{Suffix}"))
        {
            if (BelongsTo(target, file) && DateTime.UtcNow - File.GetLastWriteTimeUtc(file) > s_minAge)
                IgnoreFailure(() => DeleteUnlessLocked(file));
        }
    });

    private static bool BelongsTo(string target, string file)
    {
        string stem = file[..^Suffix.Length];
        return stem.StartsWith($"{target}.", StringComparison.Ordinal)
            && Guid.TryParseExact(stem[(target.Length + 1)..], "N", out _);
    }

    private static void DeleteUnlessLocked(string file)
    {
        File.OpenHandle(file, FileMode.Open, FileAccess.ReadWrite, FileShare.None).Dispose();
        File.Delete(file);
    }

    private static void IgnoreFailure(Action action)
    {
        try
        {
            action();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The file is in use or of another user, or the folder cannot be listed. The command can still succeed.
        }
    }
}
