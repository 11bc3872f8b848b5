using System.Text;

namespace Coordination.Testing;

/// <summary>Copies and damages the files of a data folder, also while its silo runs.</summary>
public static class DataFiles
{
    /// <summary>Lists the segments of the folder's log in their order, including spare ones.</summary>
    public static string[] Segments(string folder) =>
    [
        .. Directory.GetDirectories(folder, "segments-*").SelectMany(static each => Directory.GetFiles(each, "*.segment"))
            .Order(StringComparer.Ordinal),
    ];

    public static string Bounds(string folder) => Path.Combine(Directory.GetDirectories(folder, "segments-*").Single(), "bounds");

    /// <summary>Copies what a kill would leave, and overwrites files of the same names.</summary>
    public static void Copy(string folder, string copy)
    {
        Directory.CreateDirectory(copy);
        // The bounds first, because the segments must not be older.
        var files = Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
            .Where(static file => Path.GetFileName(file) != "lock" && !file.EndsWith("-shm", StringComparison.Ordinal))
            .OrderBy(static file => Path.GetFileName(file) != "bounds").ThenBy(static file => file, StringComparer.Ordinal);
        foreach (string file in files)
        {
            string target = Path.Combine(copy, Path.GetRelativePath(folder, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.WriteAllBytes(target, Read(file));
        }
    }

    public static byte[] Read(string file)
    {
        using var source = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var content = new MemoryStream();
        source.CopyTo(content);
        return content.ToArray();
    }

    public static void Write(string file, long offset, ReadOnlySpan<byte> bytes)
    {
        using var handle = File.OpenHandle(file, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        RandomAccess.Write(handle, bytes, offset);
    }

    /// <summary>Finds the first occurrence of some bytes in the segments; null if there is none.</summary>
    public static (string File, int Offset)? FindInLog(string folder, ReadOnlySpan<byte> bytes)
    {
        foreach (string file in Segments(folder))
        {
            if (Read(file).AsSpan().IndexOf(bytes) is >= 0 and var offset)
                return (file, offset);
        }
        return null;
    }

    /// <summary>Flips a bit in the first occurrence of some bytes in the segments.</summary>
    /// <returns>The file.</returns>
    public static string DamageLog(string folder, ReadOnlySpan<byte> bytes)
    {
        var (file, offset) = FindInLog(folder, bytes)
            ?? throw new InvalidOperationException($"the log in {folder} lacks the bytes");
        Write(file, offset, [(byte)(bytes[0] ^ 1)]);
        return file;
    }

    /// <inheritdoc cref="DamageLog(string, ReadOnlySpan{byte})"/>
    public static string DamageLog(string folder, string text) => DamageLog(folder, Encoding.UTF8.GetBytes(text));
}
