namespace Coordination.Migration.Files;

/// <summary>How far the files of a server reach.</summary>
/// <param name="Folder">The server.</param>
/// <param name="Logged">The zxid of the last transaction in its logs; 0 if there is none.</param>
/// <param name="Zxid">That zxid, or the later one of an intact snapshot, which the server has received from its leader.</param>
internal sealed record FolderEnd(ServerFolder Folder, long Logged, long Zxid)
{
    /// <summary>Like <see cref="Zxid"/>, but not the zxid that begins an epoch, which has no transaction.</summary>
    public long LastTransaction => (uint)Zxid == 0 ? Logged : Zxid;

    /// <summary>Reads the last log. It reads the snapshots only if one claims to be later.</summary>
    /// <exception cref="IOException">These files are damaged, or cannot be read.</exception>
    public static FolderEnd Read(ServerFolder folder, CancellationToken cancellationToken)
    {
        long logged = folder.ReadLastTransaction().Zxid;
        if (folder.Snapshots.All(snapshot => snapshot.Zxid <= logged))
            return new FolderEnd(folder, logged, logged);
        using var state = ServerState.Load(folder, cancellationToken);
        return new FolderEnd(folder, logged, state.LastZxid);
    }
}
