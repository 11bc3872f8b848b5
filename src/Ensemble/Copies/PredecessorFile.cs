using System.Text;
using Coordination.Ensemble.Servers;
using Coordination.Storage;
using Coordination.Storage.Disks;

namespace Coordination.Ensemble.Copies;

/// <summary>The file <c>predecessors</c> of a recovered folder, with one id of an ensemble per line. The founding moves them into
/// the <see cref="EnsembleState"/>.</summary>
internal static class PredecessorFile
{
    public const string Name = "predecessors";

    private const int MaxLength = 37 * EnsembleState.MaxPredecessors;

    /// <summary>Call it before the folder leaves its ensemble. A member ignores the file, so a partial one does no harm.</summary>
    public static void Write(string folder, EnsembleState left)
    {
        using (var file = PrivateFiles.Open(Path.Combine(folder, Name), FileMode.Create))
        {
            file.Write(Encoding.ASCII.GetBytes(string.Concat(left.Lineage.Select(static id => $"{id}\n"))));
            DiskSync.Flush(file);
        }
        DiskSync.FlushFolder(folder);
    }

    /// <returns>Null if the folder was not recovered.</returns>
    /// <exception cref="DataFolderException">The file is damaged, or cannot be read.</exception>
    public static IReadOnlyList<Guid>? Read(string folder)
    {
        var file = new FileInfo(Path.Combine(folder, Name));
        if (!file.Exists)
            return null;
        try
        {
            if (file.Length is 0 or > MaxLength)
                throw new FormatException($"it has {file.Length} bytes instead of 1 to {MaxLength}");
            return [.. File.ReadLines(file.FullName).Select(static line => Guid.ParseExact(line, "D"))];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new DataFolderException(
                $"{file.FullName} cannot be used: {failure.Message.TrimEnd('.')}. Delete it if the servers from before "
                + "the recovery cannot return");
        }
    }
}
