using System.Globalization;
using System.Text;
using Coordination.Storage.Disks;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Folders;

/// <summary>The file <c>member</c>, which says whose folder this is when the log no longer can. Only a folder that has it is
/// repaired, because only then do other servers have its data.</summary>
/// <remarks>It has one line of hexadecimal numbers: the server, the folder, the former folders, and a checksum.</remarks>
/// <param name="Server">The server id.</param>
/// <param name="Folder">The id of the folder; 0 if that was given up, so that the log must never be opened again.</param>
/// <param name="Former">The last ids that were given up.</param>
internal sealed record MemberFile(int Server, long Folder, IReadOnlyList<long> Former)
{
    public const string Name = "member";

    private const int MaxFormer = 8;
    private const int MaxLength = 256;

    /// <returns>Null if the file is missing or damaged.</returns>
    /// <exception cref="DataFolderException">It cannot be read. It may say that the log is given up.</exception>
    public static MemberFile? Read(string folder)
    {
        try
        {
            var file = new FileInfo(Path.Combine(folder, Name));
            return file is { Exists: true, Length: <= MaxLength } ? Parse(File.ReadAllText(file.FullName)) : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new DataFolderException($"{Path.Combine(folder, Name)} cannot be read: {failure.Message}", failure);
        }
    }

    /// <returns>Null if the text is damaged.</returns>
    public static MemberFile? Parse(string text)
    {
        long[] numbers = [.. text.Split(' ').Select(static word =>
            long.TryParse(word, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out long number) ? number : 0)];
        var file = numbers.Length >= 3 ? new MemberFile((int)numbers[0], numbers[1], numbers[2..^1]) : null;
        return file?.ToString() == text ? file : null;
    }

    public static void Delete(string folder)
    {
        File.Delete(Path.Combine(folder, Name));
        DiskSync.FlushFolder(folder);
    }

    public MemberFile GivenUp() => Folder == 0 ? this : new(Server, 0, [.. Former.Append(Folder).TakeLast(MaxFormer)]);

    /// <summary>Replaces the file durably, unless it has this content.</summary>
    public void Write(string folder)
    {
        try
        {
            if (Read(folder)?.ToString() == ToString())
            {
                // An earlier call may have failed after its rename.
                DiskSync.FlushFolder(folder);
                return;
            }
        }
        catch (DataFolderException)
        {
            // A new file has other sectors.
        }
        string path = Path.Combine(folder, Name);
        using (var file = PrivateFiles.Open($"{path}.new", FileMode.Create))
        {
            file.Write(Encoding.ASCII.GetBytes(ToString()));
            DiskSync.Flush(file);
        }
        DiskRename.Move($"{path}.new", path, overwrite: true);
        DiskSync.FlushFolder(folder);
    }

    public override string ToString()
    {
        string numbers = string.Join(' ', Former.Prepend(Folder).Prepend(Server).Select(static number => $"{number:x}"));
        return $"{numbers} {RowChecksum.Of(Encoding.ASCII.GetBytes(numbers)).Value:x}\n";
    }
}
