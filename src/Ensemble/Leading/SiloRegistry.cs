using Coordination.Consensus;
using Coordination.Protocol;
using Coordination.Ensemble.Servers;
using Coordination.Storage;

namespace Coordination.Ensemble.Leading;

/// <summary>The table of silos. Its rows are in the log, and their heartbeats in the memory of the leader.</summary>
/// <remarks>A heartbeat includes the term, so that a new leader gives each silo a full lease.</remarks>
internal sealed class SiloRegistry(StateWriter state, long term)
{
    private static readonly Outcome _notFound = new(ErrorCode.NoNode, "the silo is not in the table");

    // By the number of the registration.
    private readonly Dictionary<int, uint> _counts = [];

    /// <summary>Adds a silo. An earlier one on the same data folder has ended, so it is removed.</summary>
    public Outcome Register(MemberId member, SiloEntry entry)
    {
        var latest = state.Latest;
        if (!latest.Contains(member))
            return new Outcome(ErrorCode.NoNode, $"server {member.Server} is not a member of the ensemble");
        if (latest.Silos.Any(silo => silo.Entry.Identity == entry.Identity))
            return Outcome.Ok;
        var added = new RegisteredSilo(member.Server, member.Folder, latest.Registrations + 1, entry);
        var server = latest.Find(member.Server)!.Advertising(entry.IsUnpublished ? "" : entry.ClientAddress);
        return state.Write(latest.With(server with { FormatLevel = entry.FormatLevel, SecureAddress = entry.SecureAddress }) with
        {
            Registrations = added.Order,
            Silos = [.. latest.Silos.Where(silo => new MemberId(silo.Server, silo.Folder) != member), added],
        });
    }

    public Outcome Heartbeat(MemberId member, int order)
    {
        if (!state.Latest.Contains(member) || !Contains(order))
            return _notFound;
        _counts[order] = _counts.GetValueOrDefault(order) + 1;
        foreach (int gone in _counts.Keys.Where(each => !Contains(each)).ToList())
            _counts.Remove(gone);
        return Outcome.Ok;
    }

    /// <param name="order">The number of the silo's registration.</param>
    /// <param name="heartbeat">The heartbeat that the silo must still have; null for any.</param>
    public Outcome Remove(int order, long? heartbeat)
    {
        if (!Contains(order))
            return _notFound;
        if (heartbeat is not null && heartbeat != HeartbeatOf(order))
            return new Outcome(ErrorCode.BadVersion, "the silo has sent another heartbeat");
        return state.Write(state.Latest with { Silos = [.. state.Latest.Silos.Where(silo => silo.Order != order)] });
    }

    public Dictionary<int, long> HeartbeatsOf(EnsembleState ensemble) =>
        ensemble.Silos.ToDictionary(static silo => silo.Order, silo => HeartbeatOf(silo.Order));

    private bool Contains(int order) => state.Latest.Silos.Any(silo => silo.Order == order);

    private long HeartbeatOf(int order) => (term << 32) | _counts.GetValueOrDefault(order);
}
