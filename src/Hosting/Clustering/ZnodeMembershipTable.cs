using System.Net;
using System.Text.Json;
using Coordination.Ensemble.Store;
using Coordination.Hosting.Options;
using Coordination.Server.Cluster;
using Orleans;
using Orleans.Runtime;
using SiloOptions = Coordination.Hosting.Options.SiloOptions;

namespace Coordination.Hosting.Clustering;

/// <summary>Orleans' membership table in one znode.</summary>
/// <remarks>The ensemble's table of silos already shows which silos are alive, so that no regular writes disturb watches. A row
/// names its silo there by the number of its registration.</remarks>
internal sealed class ZnodeMembershipTable(OrleansZnodes znodes, EnsembleStore store, ClusterView cluster, TimeProvider time)
    : IMembershipTable
{
    private const string Path = "members";
    private const string NoZnode = "none";

    /// <summary>Chooses the generation for a start of Orleans. Orleans' own count seconds, and a silo can start again within
    /// one.</summary>
    /// <remarks>It is the number of the silo's registration if possible, which released versions expect. But it must exceed those
    /// of its predecessors on the same port, or Orleans would take this start for the older one. Silos on loopback addresses of
    /// other hosts can have the same port, too; their generations only have to differ.</remarks>
    public static async Task<int?> TakeGenerationAsync(IServiceProvider silo, CancellationToken cancellationToken)
    {
        var options = silo.GetRequiredService<SiloOptions>();
        var self = new IPEndPoint(options[KnownOptions.SiloAddress], options.SiloPort);
        var table = ActivatorUtilities.CreateInstance<ZnodeMembershipTable>(
            silo, ActivatorUtilities.CreateInstance<OrleansZnodes>(silo));
        var rows = (await table.ReadAsync(static _ => true).WaitAsync(cancellationToken)).Members
            .Select(static member => member.Item1).Where(row => row.SiloAddress.Endpoint.Equals(self)).ToList();
        int generation = rows.Where(row => LoopbackSilo.IsReachable(row, self.Address))
            .Select(static row => row.SiloAddress.Generation + 1).Append((int)silo.GetRequiredService<ClusterView>().Order).Max();
        while (rows.Exists(row => row.SiloAddress.Generation == generation))
            generation++;
        return generation;
    }

    Task IMembershipTable.InitializeMembershipTable(bool tryInitTableVersion) => Task.CompletedTask;

    Task IMembershipTable.UpdateIAmAlive(MembershipEntry entry) => Task.CompletedTask;

    Task IMembershipTable.DeleteMembershipTableEntries(string clusterId) => RemoveAsync(static _ => true);

    Task IMembershipTable.CleanupDefunctSiloEntries(DateTimeOffset beforeDate) => RemoveAsync(silo =>
        silo.Status == SiloStatus.Dead
            && silo.Suspicions.Select(static suspicion => suspicion.Time).Append(silo.Start).Max() < beforeDate.UtcDateTime);

    Task<MembershipTableData> IMembershipTable.ReadAll() => ReadAsync(static _ => true);

    Task<MembershipTableData> IMembershipTable.ReadRow(SiloAddress key) =>
        ReadAsync(silo => silo.Address == key.ToParsableString());

    Task<bool> IMembershipTable.InsertRow(MembershipEntry entry, TableVersion tableVersion) =>
        WriteAsync(entry, tableVersion, isNew: true);

    // The ETag of each row is that of the table.
    Task<bool> IMembershipTable.UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        etag == tableVersion.VersionEtag ? WriteAsync(entry, tableVersion, isNew: false) : Task.FromResult(false);

    private static StoredSilo Store(MembershipEntry entry) => new(
        entry.SiloAddress.ToParsableString(), entry.Status, entry.SiloName, entry.HostName, entry.ProxyPort, entry.StartTime,
        [.. (entry.SuspectTimes ?? []).Select(
            static suspicion => new StoredSuspicion(suspicion.Item1.ToParsableString(), suspicion.Item2))]);

    private MembershipEntry Load(StoredSilo silo)
    {
        var address = SiloAddress.FromParsableString(silo.Address);
        // A registration outlives the runs of Orleans that were declared dead.
        bool isAlive = silo.Status != SiloStatus.Dead
            && cluster.Silos.Any(alive => alive.Order == (silo.Registration ?? address.Generation));
        return new MembershipEntry
        {
            SiloAddress = address,
            Status = silo.Status,
            SiloName = silo.Name,
            HostName = silo.Host,
            ProxyPort = silo.GatewayPort,
            StartTime = silo.Start,
            IAmAliveTime = isAlive ? time.GetUtcNow().UtcDateTime : silo.Start,
            SuspectTimes = [.. silo.Suspicions.Select(
                static suspicion => Tuple.Create(SiloAddress.FromParsableString(suspicion.By), suspicion.Time))],
        };
    }

    private async Task<(StoredMembers Table, string ETag)> LoadAsync()
    {
        var row = await znodes.ReadAsync(Path);
        var table = row is null ? null : JsonSerializer.Deserialize(row.Data, OrleansJson.Default.StoredMembers);
        var id = store.State.Id;
        return (table?.Ensemble == id ? table : new StoredMembers(id, 0, []), row?.ETag ?? NoZnode);
    }

    private async Task<bool> SaveAsync(StoredMembers table, string etag)
    {
        byte[] data = JsonSerializer.SerializeToUtf8Bytes(table, OrleansJson.Default.StoredMembers);
        return await znodes.WriteAsync(Path, data, etag == NoZnode ? null : etag) is not null;
    }

    private async Task<MembershipTableData> ReadAsync(Func<StoredSilo, bool> isWanted)
    {
        var (table, etag) = await LoadAsync();
        return new MembershipTableData(
            [.. table.Silos.Where(isWanted).Select(silo => Tuple.Create(Load(silo), etag))], new TableVersion(table.Version, etag));
    }

    private async Task<bool> WriteAsync(MembershipEntry entry, TableVersion version, bool isNew)
    {
        var (table, etag) = await LoadAsync();
        var silo = Store(entry);
        var earlier = table.Silos.Find(other => other.Address == silo.Address);
        table.Silos.RemoveAll(other => other.Address == silo.Address);
        // A silo inserts only its own row.
        long? own = cluster.Order == entry.SiloAddress.Generation ? null : cluster.Order;
        silo = silo with { Registration = isNew ? own : earlier?.Registration };
        return etag == version.VersionEtag && (earlier is null) == isNew
            && await SaveAsync(table with { Version = version.Version, Silos = [.. table.Silos, silo] }, etag);
    }

    // Orleans repeats the cleanup regularly, so a conflict does not matter.
    private async Task RemoveAsync(Predicate<StoredSilo> isRemoved)
    {
        var (table, etag) = await LoadAsync();
        if (table.Silos.RemoveAll(isRemoved) > 0)
            await SaveAsync(table, etag);
    }
}
