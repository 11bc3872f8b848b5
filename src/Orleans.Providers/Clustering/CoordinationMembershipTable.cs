using System.Globalization;
using System.Text;
using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Providers.Records;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Coordination.Providers.Clustering;

/// <summary>The membership table of an application's cluster.</summary>
/// <remarks>A heartbeat must not change the table's ETag, so each silo has a separate znode for it. That znode is persistent:
/// Orleans decides which silos are dead, and the end of a session must not.</remarks>
internal sealed partial class CoordinationMembershipTable : IMembershipTable
{
    private const int MaxCleanupConflicts = 10;

    private readonly RecordStore _store;
    private readonly MembersZnode _members;
    private readonly string _heartbeats;
    private readonly TimeSpan _startTimeout;
    private readonly ILogger _logger;

    public CoordinationMembershipTable(
        RecordStores stores, IOptions<ClusterOptions> cluster, IOptions<ClusterMembershipOptions> membership,
        ILogger<CoordinationMembershipTable> logger)
    {
        _store = stores.Open<CoordinationClusteringOptions>();
        _members = new MembersZnode(_store, cluster.Value.ClusterId);
        _heartbeats = ZnodeLayout.Heartbeats(_store.Root, cluster.Value.ClusterId);
        // Orleans accepts any length, and takes one that is not positive for no limit. A timer does not.
        var joinTime = membership.Value.MaxJoinAttemptTime;
        _startTimeout = joinTime > TimeSpan.Zero && joinTime.TotalMilliseconds < int.MaxValue ? joinTime : Timeout.InfiniteTimeSpan;
        _logger = logger;
    }

    // Orleans does not repeat this call, and waits up to a minute between attempts of later ones. So the silo waits here.
    public Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken)
    {
        if (_store.Client.State != SessionState.Connected)
            LogWaiting(_logger, _startTimeout);
        return _store.SyncAsync(_startTimeout, cancellationToken);
    }

    public async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken)
    {
        var (rows, version) = await ReadWithHeartbeatsAsync(cancellationToken).ConfigureAwait(false);
        return new MembershipTableData([.. rows.Select(row => Tuple.Create(row, version.VersionEtag))], version);
    }

    public async Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken)
    {
        var table = await ReadAllAsync(cancellationToken).ConfigureAwait(false);
        return table.TryGet(key) is { } row ? new MembershipTableData(row, table.Version) : new MembershipTableData(table.Version);
    }

    public Task<bool> InsertRowAsync(MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken) =>
        WriteAsync(entry, tableVersion, isNew: true, cancellationToken);

    // The table's ETag protects each row, so Orleans allows ignoring that of the row.
    public Task<bool> UpdateRowAsync(
        MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken) =>
        WriteAsync(entry, tableVersion, isNew: false, cancellationToken);

    public Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken) => _store.ChangeAsync(
        HeartbeatOf(entry), Encoding.UTF8.GetBytes(entry.IAmAliveTime.ToString("O", CultureInfo.InvariantCulture)),
        RecordChange.AnyETag, cancellationToken);

    public async Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken)
    {
        // A silo inserts its row before its first heartbeat. So a listed heartbeat without a row in a later read is obsolete.
        var heartbeats = await ListHeartbeatsAsync(_heartbeats, cancellationToken).ConfigureAwait(false);
        for (int conflicts = 0; ; conflicts++)
        {
            await Retry.DelayAsync(_store.Client, conflicts, cancellationToken).ConfigureAwait(false);
            var (rows, version) = await ReadWithHeartbeatsAsync(cancellationToken).ConfigureAwait(false);
            if (rows.RemoveAll(row => row.Status == SiloStatus.Dead && LastUpdateOf(row) < beforeDate.UtcDateTime) == 0
                || await _members.WriteAsync(rows, version, cancellationToken).ConfigureAwait(false))
            {
                foreach (string heartbeat in heartbeats.Except(rows.Select(HeartbeatOf)))
                    await _store.DeleteAsync(heartbeat, cancellationToken).ConfigureAwait(false);
                return;
            }
            if (conflicts == MaxCleanupConflicts)
                throw new OrleansException("Other silos keep changing the membership table, so its dead silos were not removed");
        }
    }

    public async Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken)
    {
        await _store.DeleteAsync(ZnodeLayout.Members(_store.Root, clusterId), cancellationToken).ConfigureAwait(false);
        string heartbeats = ZnodeLayout.Heartbeats(_store.Root, clusterId);
        foreach (string heartbeat in await ListHeartbeatsAsync(heartbeats, cancellationToken).ConfigureAwait(false))
            await _store.DeleteAsync(heartbeat, cancellationToken).ConfigureAwait(false);
    }

    Task IMembershipTable.InitializeMembershipTable(bool tryInitTableVersion) =>
        InitializeMembershipTableAsync(tryInitTableVersion, CancellationToken.None);

    Task<MembershipTableData> IMembershipTable.ReadAll() => ReadAllAsync(CancellationToken.None);

    Task<MembershipTableData> IMembershipTable.ReadRow(SiloAddress key) => ReadRowAsync(key, CancellationToken.None);

    Task<bool> IMembershipTable.InsertRow(MembershipEntry entry, TableVersion tableVersion) =>
        InsertRowAsync(entry, tableVersion, CancellationToken.None);

    Task<bool> IMembershipTable.UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        UpdateRowAsync(entry, etag, tableVersion, CancellationToken.None);

    Task IMembershipTable.UpdateIAmAlive(MembershipEntry entry) => UpdateIAmAliveAsync(entry, CancellationToken.None);

    Task IMembershipTable.CleanupDefunctSiloEntries(DateTimeOffset beforeDate) =>
        CleanupDefunctSiloEntriesAsync(beforeDate, CancellationToken.None);

    Task IMembershipTable.DeleteMembershipTableEntries(string clusterId) =>
        DeleteMembershipTableEntriesAsync(clusterId, CancellationToken.None);

    // A silo that is declared dead gets a vote, so a recent death counts as an update.
    private static DateTime LastUpdateOf(MembershipEntry row) =>
        row.SuspectTimes!.Select(static vote => vote.Item2).Append(row.StartTime).Append(row.IAmAliveTime).Max();

    [LoggerMessage(1, LogLevel.Information, "Waiting up to {Timeout} for Coordination, which stores the membership table")]
    private static partial void LogWaiting(ILogger logger, TimeSpan timeout);

    private string HeartbeatOf(MembershipEntry entry) => $"{_heartbeats}/{entry.SiloAddress.ToParsableString()}";

    private async Task<IEnumerable<string>> ListHeartbeatsAsync(string parent, CancellationToken cancellationToken) =>
        (await _store.ListAsync(parent, cancellationToken).ConfigureAwait(false)).Select(name => $"{parent}/{name}");

    private async Task<(List<MembershipEntry> Rows, TableVersion Version)> ReadWithHeartbeatsAsync(
        CancellationToken cancellationToken)
    {
        var table = await _members.ReadAsync(cancellationToken).ConfigureAwait(false);
        var heartbeats = (await _store.ReadChildrenAsync([_heartbeats], "", cancellationToken).ConfigureAwait(false))
            .ToDictionary(static record => record.Path, static record => Encoding.UTF8.GetString(record.Data.Span));
        foreach (var row in table.Rows)
        {
            // The silo's next heartbeat replaces an invalid one.
            if (DateTime.TryParseExact(
                    heartbeats.GetValueOrDefault(HeartbeatOf(row)), "O", CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind,
                    out var alive)
                && alive > row.IAmAliveTime)
            {
                row.IAmAliveTime = alive;
            }
        }
        return table;
    }

    private async Task<bool> WriteAsync(MembershipEntry entry, TableVersion next, bool isNew, CancellationToken cancellationToken)
    {
        var (rows, version) = await _members.ReadAsync(cancellationToken).ConfigureAwait(false);
        bool exists = rows.RemoveAll(row => row.SiloAddress.Equals(entry.SiloAddress)) > 0;
        return version.VersionEtag == next.VersionEtag && exists != isNew
            && await _members.WriteAsync([.. rows, entry], next, cancellationToken).ConfigureAwait(false);
    }
}
