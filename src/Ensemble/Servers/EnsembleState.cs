using System.Text.Json.Serialization;
using Coordination.Consensus;
using Coordination.Ensemble.Switching;
using Coordination.Storage;

namespace Coordination.Ensemble.Servers;

/// <summary>The servers and silos of an ensemble. Each change is a row of the log that contains the whole new state.</summary>
/// <param name="Id">Created when the ensemble is founded.</param>
/// <param name="Version">The zxid of the last change of <paramref name="Servers"/>.</param>
/// <param name="Servers">The servers, by id.</param>
/// <param name="Registrations">How many silos have ever registered.</param>
/// <param name="Silos">The silos that are alive.</param>
internal sealed record EnsembleState(
    Guid Id, long Version, IReadOnlyList<EnsembleServer> Servers, int Registrations, IReadOnlyList<RegisteredSilo> Silos)
{
    public const int MaxPredecessors = 8;

    /// <summary>The ensembles from which this one was recovered, the latest last; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Guid>? Predecessors { get; init; }

    /// <summary>The import with which the ensemble has replaced ZooKeeper in place; null if it has begun in another way.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SwitchOrigin? Origin { get; init; }

    /// <summary>The predecessors of an ensemble that is recovered from this one.</summary>
    [JsonIgnore]
    public IReadOnlyList<Guid> Lineage => [.. (Predecessors ?? []).Append(Id).TakeLast(MaxPredecessors)];

    /// <summary>The zxid of the last change of the servers' lines, if that is before <see cref="Version"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? ListVersion { get; init; }

    /// <summary>The version that clients see, and that <c>reconfig</c> compares. It never decreases.</summary>
    [JsonIgnore]
    public long VisibleVersion => ListVersion ?? Version;

    [JsonIgnore]
    public Membership Membership => new(
        Servers.Where(static server => server.IsVoter).Select(static server => server.Member),
        Servers.Where(static server => server is { IsVoter: false, Folder: not 0 }).Select(static server => server.Member));

    /// <summary>The value of <c>/zookeeper/config</c>.</summary>
    [JsonIgnore]
    public string Configuration => $"{string.Join('\n', Servers.Select(static server => server.Line))}\nversion={VisibleVersion:x}";

    public EnsembleServer? Find(int id) => Servers.FirstOrDefault(server => server.Id == id);

    /// <summary>Where clients reach a server, whether or not that is published; null if it is not known.</summary>
    public string? ClientAddressOf(EnsembleServer server)
    {
        string? address = server.ClientAddress.Length > 0
            ? server.ClientAddress
            : Silos.FirstOrDefault(silo => (silo.Server, silo.Folder) == (server.Id, server.Folder))?.Entry.ClientAddress;
        return address is null || EnsembleServer.IsReachable(address)
            ? address
            : server.Address[..server.Address.LastIndexOf(':')] + address[address.LastIndexOf(':')..];
    }

    public bool Contains(MemberId member) => Find(member.Server)?.Folder == member.Folder;

    /// <summary>Adds or replaces a server.</summary>
    /// <returns>The same object if nothing changes.</returns>
    public EnsembleState With(EnsembleServer server) => Find(server.Id) == server
        ? this
        : this with { Servers = [.. Without(server.Id).Servers.Append(server).OrderBy(static each => each.Id)] };

    /// <summary>Sets the versions of a state that follows another.</summary>
    /// <param name="zxid">The zxid of its row.</param>
    public EnsembleState After(EnsembleState previous, long zxid)
    {
        if (Servers.SequenceEqual(previous.Servers))
            return this;
        bool hasSameLines = Servers.Select(static each => each.Line)
            .SequenceEqual(previous.Servers.Select(static each => each.Line));
        return this with { Version = zxid, ListVersion = hasSameLines ? previous.VisibleVersion : null };
    }

    public EnsembleState Without(int id) => this with { Servers = [.. Servers.Where(server => server.Id != id)] };
}

/// <summary>One run of a silo on a server.</summary>
/// <param name="Folder">The server's data folder.</param>
/// <param name="Order">The number of its registration.</param>
/// <param name="Entry">What the silo has registered.</param>
internal sealed record RegisteredSilo(int Server, long Folder, int Order, SiloEntry Entry);
