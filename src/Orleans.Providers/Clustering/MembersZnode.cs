using Coordination.Providers.Records;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Providers.Clustering;

/// <summary>The rows and the version of a membership table. They share one znode, so each read and write is atomic.</summary>
internal sealed class MembersZnode(RecordStore store, string clusterId)
{
    // Orleans needs an ETag even for a table that does not exist.
    private const string NoZnode = "none";

    private readonly string _path = ZnodeLayout.Members(store.Root, clusterId);

    public async Task<(List<MembershipEntry> Rows, TableVersion Version)> ReadAsync(CancellationToken cancellationToken)
    {
        if (await store.ReadAsync(_path, cancellationToken).ConfigureAwait(false) is not { } record)
            return ([], new TableVersion(0, NoZnode));
        var table = Stored.Parse(_path, record.Data.Span, StoredJson.Default.StoredMembers);
        try
        {
            return ([.. table.Silos.Select(Load)], new TableVersion(table.Version, record.ETag));
        }
        catch (Exception exception) when (exception is FormatException or ArgumentException or OverflowException)
        {
            throw Stored.Invalid(_path, exception);
        }
    }

    /// <returns>False if the table no longer has the ETag of <paramref name="version"/>.</returns>
    public async Task<bool> WriteAsync(IEnumerable<MembershipEntry> rows, TableVersion version, CancellationToken cancellationToken)
    {
        var table = new StoredMembers(version.Version, [.. rows.Select(Store)]);
        byte[] data = Stored.Serialize(table, StoredJson.Default.StoredMembers);
        string? etag = version.VersionEtag == NoZnode ? null : version.VersionEtag;
        return (await store.ChangeAsync(_path, data, etag, cancellationToken).ConfigureAwait(false)).IsApplied;
    }

    private static StoredSilo Store(MembershipEntry entry) => new(
        entry.SiloAddress.ToParsableString(), entry.Status, entry.SiloName, entry.HostName, entry.ProxyPort, entry.RoleName,
        entry.UpdateZone, entry.FaultZone, entry.StartTime, entry.IAmAliveTime,
        [.. (entry.SuspectTimes ?? []).Select(static vote => new StoredSuspicion(vote.Item1.ToParsableString(), vote.Item2))]);

    private static MembershipEntry Load(StoredSilo? silo) => new()
    {
        SiloAddress = ParseAddress(silo?.Address),
        Status = silo!.Status,
        SiloName = silo.Name!,
        HostName = silo.Host!,
        ProxyPort = silo.GatewayPort,
        RoleName = silo.Role,
        UpdateZone = silo.UpdateZone,
        FaultZone = silo.FaultZone,
        StartTime = silo.Start,
        IAmAliveTime = silo.Alive,
        SuspectTimes = [.. silo.Suspicions.Select(static vote => Tuple.Create(ParseAddress(vote?.By), vote!.Time))],
    };

    // The serializer accepts null in a list.
    private static SiloAddress ParseAddress(string? address) =>
        SiloAddress.FromParsableString(address ?? throw new FormatException("an entry is null"));
}
