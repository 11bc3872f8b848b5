using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Repairing;
using Coordination.Ensemble.Rows;
using Coordination.Storage;
using Coordination.Storage.Folders;
using Coordination.Storage.OldFolders;
using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;

namespace Coordination.Ensemble.Disk;

/// <summary>Opens the folder of a member, also if its files are damaged.</summary>
/// <remarks>Term and vote are in the log. So a member starts with empty files only after it has given up its id. Otherwise the
/// leader would count the old confirmation of a row, and die, and this member would elect a leader without that row. A log that
/// cannot be opened changes nothing: see <see cref="Suspension"/>.</remarks>
/// <param name="open">Opens or creates the data folder.</param>
internal sealed class FolderOpener(string path, int server, Func<DataFolder> open, FolderHealth health, MemberLogger log)
{
    /// <summary>Reads every byte of the files of a closed folder.</summary>
    /// <returns>The cause of the first error; null if there is none.</returns>
    public static string? FindReadError(string path, CancellationToken cancellationToken)
    {
        List<string> rows;
        try
        {
            var segments = SegmentFolder.List(path).SelectMany(name => Directory.GetFiles(Path.Combine(path, name)));
            rows = [.. segments.Select(file => Path.GetRelativePath(path, file)), .. ValueFileNames.List(path)];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"{path} cannot be read: {failure.Message}";
        }
        byte[] buffer = new byte[1 << 16];
        foreach (string name in (string[])
            [MemberFile.Name, LogFile.Name, $"{LogFile.Name}-wal", CheckpointFile.Name, $"{CheckpointFile.Name}-wal", .. rows])
        {
            try
            {
                using var file = new FileStream(Path.Combine(path, name), FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
                while (file.Read(buffer) > 0)
                    cancellationToken.ThrowIfCancellationRequested();
            }
            catch (FileNotFoundException)
            {
                // A start finds out whether the file is needed.
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                return $"{name} cannot be read: {failure.Message}";
            }
        }
        return null;
    }

    /// <exception cref="DataFolderException">The folder cannot be used.</exception>
    /// <exception cref="LogCorruptException">It is damaged, and no other server is known to have its data.</exception>
    /// <exception cref="UnusableLogException">It is damaged, and other servers have its data.</exception>
    public (MemberFolder Folder, StoredMember Stored) Open()
    {
        if (ReadMemberFile() is not { } known || known.Server != server)
            return Load(open(), former: []);
        if (known.Folder != 0)
        {
            try
            {
                return Load(OpenFiles(), known.Former);
            }
            catch (Exception failure) when (DiskDamage.IsCauseOf(failure))
            {
                // A file also looks missing while its directory entry cannot be read.
                if (FindReadError(path, CancellationToken.None) is { } cause)
                    throw new DataFolderException(cause, failure) { IsReadError = true };
                throw new UnusableLogException(failure);
            }
        }
        using (FolderLock.Take(path))
        {
            // First and durably, so that no start after a crash uses the old log again.
            known.Write(path);
            IncomingFiles.Complete(path);
            IncomingFiles.DeleteTemporary(path);
            // The empty files of a start that has failed would take the place of files with data.
            if (!DamagedFiles.TryDeleteUnused(path))
                DamagedFiles.SetAside(path, LogFile.Name, CheckpointFile.Name);
        }
        return Load(open(), known.Former);
    }

    private MemberFile? ReadMemberFile()
    {
        try
        {
            return MemberFile.Read(path);
        }
        catch (DataFolderException failure) when (failure.InnerException?.HResult == DiskDamage.InputOutputError)
        {
            throw new DataFolderException(failure.Message, failure) { IsReadError = true };
        }
    }

    private DataFolder OpenFiles()
    {
        if (!DataFolder.HasData(path) && !IncomingFiles.AreAccepted(path))
            throw new LogCorruptException($"{path} has lost {LogFile.Name} and {CheckpointFile.Name}");
        try
        {
            return open();
        }
        catch (Exception failure) when (DiskDamage.IsCauseOf(failure))
        {
            if (DataFolder.TryOpenWithoutCheckpoint(path) is not { } folder)
                throw;
            health.Found(Damage.Checkpoint, failure.Message);
            log.Damaged(failure.Message);
            return folder;
        }
    }

    private (MemberFolder, StoredMember) Load(DataFolder files, IReadOnlyList<long> former)
    {
        try
        {
            var folder = new MemberFolder(files, server, former, health, log);
            return former.Contains(folder.Id.Folder)
                ? throw new LogCorruptException($"the log in {path} is one that this server has given up")
                : (folder, folder.Load());
        }
        catch
        {
            files.DisposeAsync().AsTask().GetAwaiter().GetResult();
            throw;
        }
    }
}
