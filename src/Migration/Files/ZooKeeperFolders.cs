namespace Coordination.Migration.Files;

/// <summary>The folders of one server, or of several servers of an ensemble.</summary>
/// <remarks>Among the folders of a majority, the one with the highest zxid has every acknowledged write. At worst, it also has a
/// proposal that was never acknowledged. <c>currentEpoch</c> must not decide: before 3.8.5 and 3.9.2, a follower stores the new
/// epoch before it logs what it has missed (ZOOKEEPER-4643, 4785). Nor must the name of a snapshot, which may be torn.</remarks>
/// <param name="servers">The servers.</param>
internal sealed class ZooKeeperFolders(IReadOnlyList<ServerFolder> servers)
{
    /// <summary>The epoch of the last leader; -1 if the server was never in an ensemble.</summary>
    public long Epoch { get; } = servers.Max(static server => server.Epoch);

    /// <summary>Loads the server with the highest zxid. Among equal ones, it prefers one whose files are complete.</summary>
    /// <exception cref="IOException">The files of that server are damaged, or the last zxid of a server cannot be read.</exception>
    public ServerState LoadLatest(CancellationToken cancellationToken)
    {
        if (servers is [var only])
            return ServerState.Load(only, cancellationToken);
        var ends = servers.Select(server => FolderEnd.Read(server, cancellationToken)).ToList();
        long highest = ends.Max(static end => end.Zxid);
        ServerFolder[] latest = [.. ends.Where(end => end.Zxid == highest).Select(static end => end.Folder)];
        foreach (var other in latest[1..])
        {
            if (TryLoadComplete(other, cancellationToken) is { } complete)
                return complete;
        }
        return ServerState.Load(latest[0], cancellationToken);
    }

    /// <summary>Finds the server with the last transaction. Among equal ones, it prefers one that has it in a log.</summary>
    /// <exception cref="IOException">The last zxid of a server cannot be read.</exception>
    public FolderEnd FindLastTransaction(CancellationToken cancellationToken) => servers
        .Select(server => FolderEnd.Read(server, cancellationToken))
        .MaxBy(static end => (end.LastTransaction, end.Logged))!;

    /// <summary>Returns a warning if another server may have transactions that the latest one does not have.</summary>
    /// <param name="voters">The number of participants in the ensemble; null if it is unknown.</param>
    public string? GetMinorityWarning(int? voters)
    {
        int count = Math.Max(1, servers.Where(Counts).DistinctBy(static server => server.Identity).Count());
        if (count * 2 > (voters ?? (Epoch < 0 ? 1 : 2)))
            return null;
        string size = voters is null ? "an ensemble" : $"an ensemble of {voters}";
        string uncounted = servers.Count > 1 && servers.FirstOrDefault(static server => !Counts(server)) is { } empty
            ? $", because {empty.Path} is empty or has no transaction log"
            : "";
        return $"the data is that of {count} server{(count == 1 ? "" : "s")} of {size}{uncounted}. Other servers may have later "
            + "transactions: name the folders of a majority";
    }

    // Such a server may have acknowledged writes that are not in this folder. ZooKeeper writes the epoch 0 onto a wiped volume.
    private static bool Counts(ServerFolder server) => server.Epoch != 0 && server.MissingLog is null;

    private static ServerState? TryLoadComplete(ServerFolder server, CancellationToken cancellationToken)
    {
        try
        {
            var state = ServerState.Load(server, cancellationToken);
            if (state.Gaps.Count == 0)
                return state;
            state.Dispose();
            return null;
        }
        catch (DamagedFileException)
        {
            // Another server has the same transactions.
            return null;
        }
    }
}
