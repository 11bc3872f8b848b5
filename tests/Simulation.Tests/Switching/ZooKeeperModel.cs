using Coordination.Engine;

namespace Coordination.Simulation.Tests.Switching;

/// <summary>ZooKeeper's elections and writes, as far as they decide what its folders contain.</summary>
internal sealed class ZooKeeperModel(IReadOnlyList<SwitchedServer> servers, Random random, Action<string> trace)
{
    private SwitchedServer? _leader;
    private List<SwitchedServer> _followers = [];
    private long _epoch;
    private long _nextZxid;

    public HashSet<long> Acknowledged { get; } = [];

    /// <summary>Whether the last leader still runs, so that it may answer pings.</summary>
    public bool HasLeader => _leader is not null;

    public bool HasMajority => _leader is not null && 2 * _followers.Count > servers.Count;

    public void Stopped(SwitchedServer server)
    {
        _followers.Remove(server);
        if (_leader == server)
            _leader = null;
    }

    public void Elect(bool withAll = false)
    {
        var running = servers.Where(static server => server.RunsZooKeeper).ToList();
        var quorum = running.Where(_ => withAll || random.Next(4) > 0).ToList();
        if (2 * quorum.Count <= servers.Count)
            return;
        _epoch++;
        // Older versions store the epoch before the transactions that they have missed, and the election can fail in between.
        if (!withAll && random.Next(2) == 0)
        {
            quorum[random.Next(quorum.Count)].Epoch = _epoch;
            _leader = null;
            return;
        }
        _leader = quorum.MaxBy(static server => (server.LastZxid, server.Id))!;
        _followers = quorum;
        _nextZxid = Zxid.FirstOf((int)_epoch) + 1;
        // A running server overwrites the lock with the epoch that it accepts.
        foreach (var server in quorum)
            (server.Log, server.Epoch, server.IsLocked) = ([.. _leader.Log], _epoch, false);
        trace($"ZooKeeper elects {_leader.Id} with {string.Join(' ', quorum.Select(static server => server.Id))}");
    }

    /// <returns>Whether the write is acknowledged.</returns>
    public bool Write()
    {
        if (_leader is not { } leader)
            return false;
        long zxid = _nextZxid++;
        leader.Log.Add(zxid);
        var flushed = _followers.Where(server => server == leader || random.Next(3) > 0).ToList();
        foreach (var server in flushed)
            server.Log = [.. leader.Log];
        trace($"ZooKeeper logs 0x{zxid:x} on {string.Join(' ', flushed.Select(static server => server.Id))}");
        if (2 * flushed.Count <= servers.Count)
            return false;
        Acknowledged.UnionWith(leader.Log);
        return true;
    }
}
