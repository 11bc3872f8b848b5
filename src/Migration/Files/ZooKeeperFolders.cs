namespace Coordination.Migration.Files;

/// <summary>The folders of one server, or of several servers of an ensemble.</summary>
internal sealed class ZooKeeperFolders
{
    /// <param name="servers">The servers.</param>
    /// <exception cref="DamagedFileException">The last log of a server is damaged.</exception>
    public ZooKeeperFolders(IReadOnlyList<ServerFolder> servers)
    {
        Count = servers.DistinctBy(static server => server.Identity).Count();
        Epoch = servers.Max(static server => server.Epoch);
        Latest = servers.Count == 1 ? servers[0] : servers.MaxBy(static server => (server.Epoch, server.ReadLastZxid()))!;
    }

    /// <summary>The number of different servers.</summary>
    public int Count { get; }

    /// <summary>The epoch of the last leader; -1 if the server was never in an ensemble.</summary>
    public long Epoch { get; }

    /// <summary>The server that an election would prefer.</summary>
    public ServerFolder Latest { get; }

    /// <summary>Returns a warning if another server may have transactions that the latest one does not have.</summary>
    /// <param name="voters">The number of participants in the ensemble; null if it is unknown.</param>
    public string? GetMinorityWarning(int? voters)
    {
        if (Count * 2 > (voters ?? (Epoch < 0 ? 1 : 2)))
            return null;
        string size = voters is null ? "an ensemble" : $"an ensemble of {voters}";
        return $"the data is that of {Count} server{(Count == 1 ? "" : "s")} of {size}. Other servers may have later transactions: "
            + "name the folders of a majority";
    }
}
