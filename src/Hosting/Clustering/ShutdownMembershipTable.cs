using System.Data.Common;
using Coordination.Hosting.Logging;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Coordination.Hosting.Clustering;

/// <summary>Orleans' membership table, with timeouts for a database that does not respond. A starting silo waits for the database.
/// A stopping silo waits for some seconds only, since the other silos detect that it is gone.</summary>
/// <remarks>Without it, the start would fail, and the shutdown would take minutes.</remarks>
internal sealed partial class ShutdownMembershipTable : IMembershipTable
{
    // The timeout of a call during the shutdown.
    private static readonly TimeSpan _callTimeout = TimeSpan.FromSeconds(2);

    // Orleans waits for one to three seconds between two attempts, so there is only one.
    private static readonly TimeSpan _attemptsTimeout = TimeSpan.FromSeconds(1);

    private const int MaxConflicts = 10;

    private readonly IMembershipTable _table;
    private readonly ILocalSiloDetails _self;
    private readonly ClusterMembershipOptions _membership;
    private readonly StartRetry _retry;
    private readonly OrleansIncarnation _orleans;
    private readonly PlannedStops _stops;
    private readonly FirstLoadExchange _loadExchange;
    private readonly ILogger _logger;
    private readonly TimeSpan _maxSilence;
    private readonly CancellationToken _stopping;
    private volatile bool _isUnavailable;

    public ShutdownMembershipTable(
        IMembershipTable table, IHostApplicationLifetime lifetime, ILocalSiloDetails self,
        IOptions<ClusterMembershipOptions> membership, StartRetry retry, OrleansIncarnation orleans, PlannedStops stops,
        FirstLoadExchange loadExchange, ILogger<OrleansSupervisor> logger)
    {
        _table = table;
        _self = self;
        _membership = membership.Value;
        _retry = retry;
        _orleans = orleans;
        _stops = stops;
        _loadExchange = loadExchange;
        _logger = logger;
        _maxSilence = _membership.IAmAliveTablePublishTimeout * _membership.NumMissedTableIAmAliveLimit;
        _stopping = lifetime.ApplicationStopping;
        // Orleans uses this option for each change of its own status, not only for joining.
        _stopping.Register(() => _membership.MaxJoinAttemptTime = _attemptsTimeout);
    }

    public static void Install<TTable>(IServiceCollection services)
        where TTable : class, IMembershipTable
    {
        services.AddSingleton<TTable>().AddSingleton<FirstLoadExchange>();
        services.AddSingleton<IMembershipTable>(static provider =>
            ActivatorUtilities.CreateInstance<ShutdownMembershipTable>(provider, provider.GetRequiredService<TTable>()));
    }

    public Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken) =>
        WithTimeout(() => _table.InitializeMembershipTableAsync(tryInitTableVersion, cancellationToken));

    public Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken) =>
        WithTimeout(() => _table.DeleteMembershipTableEntriesAsync(clusterId, cancellationToken));

    public Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken) =>
        WithTimeout(() => _table.CleanupDefunctSiloEntriesAsync(beforeDate, cancellationToken));

    public Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken) =>
        WithTimeout(() => _table.ReadRowAsync(key, cancellationToken));

    public Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken) => WithTimeout(async () =>
    {
        await _loadExchange.WaitAsync(_stopping);
        var table = LoopbackSilo.Reachable(await _table.ReadAllAsync(cancellationToken), _self);
        _stops.Note(table);
        return table;
    });

    public Task<bool> InsertRowAsync(MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken) =>
        WithTimeout(() => _table.InsertRowAsync(entry, tableVersion, cancellationToken));

    public Task<bool> UpdateRowAsync(
        MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken) =>
        MayUpdate(entry) ? WithTimeout(() => UpdateAsync(entry, etag, tableVersion, cancellationToken)) : Task.FromResult(false);

    public Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken) =>
        WithTimeout(() => _table.UpdateIAmAliveAsync(entry, cancellationToken));

    // The overloads without cancellation.

    Task IMembershipTable.InitializeMembershipTable(bool tryInitTableVersion) =>
        InitializeMembershipTableAsync(tryInitTableVersion, CancellationToken.None);

    Task IMembershipTable.DeleteMembershipTableEntries(string clusterId) =>
        DeleteMembershipTableEntriesAsync(clusterId, CancellationToken.None);

    Task IMembershipTable.CleanupDefunctSiloEntries(DateTimeOffset beforeDate) =>
        CleanupDefunctSiloEntriesAsync(beforeDate, CancellationToken.None);

    Task<MembershipTableData> IMembershipTable.ReadRow(SiloAddress key) => ReadRowAsync(key, CancellationToken.None);

    Task<MembershipTableData> IMembershipTable.ReadAll() => ReadAllAsync(CancellationToken.None);

    Task<bool> IMembershipTable.InsertRow(MembershipEntry entry, TableVersion tableVersion) =>
        InsertRowAsync(entry, tableVersion, CancellationToken.None);

    Task<bool> IMembershipTable.UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        UpdateRowAsync(entry, etag, tableVersion, CancellationToken.None);

    Task IMembershipTable.UpdateIAmAlive(MembershipEntry entry) => UpdateIAmAliveAsync(entry, CancellationToken.None);

    // Orleans lets a joining silo vote against silos that another one suspects. Behind a blocked port, each restart would add a
    // vote to that of its predecessor, and declare the healthy silos dead. So it votes only against those that no longer report
    // that they are alive, and against its predecessors.
    private bool MayUpdate(MembershipEntry entry) =>
        _orleans.HasStarted || entry.SiloAddress.Endpoint.Equals(_self.SiloAddress.Endpoint)
        || DateTime.UtcNow - entry.IAmAliveTime > _maxSilence;

    // Silos that stop together update the table at the same time. Orleans' next attempt would be too late, so this retries at once.
    private async Task<bool> UpdateAsync(
        MembershipEntry entry, string etag, TableVersion version, CancellationToken cancellationToken)
    {
        for (int attempt = 1; ; attempt++)
        {
            if (await _table.UpdateRowAsync(entry, etag, version, cancellationToken))
                return true;
            if (!_stopping.IsCancellationRequested || !entry.SiloAddress.Equals(_self.SiloAddress) || attempt == MaxConflicts)
                return false;
            var table = await _table.ReadAllAsync(cancellationToken);
            if (table.TryGet(_self.SiloAddress) is not { } row || row.Item1.Status == SiloStatus.Dead)
                return false;
            (etag, version) = (row.Item2, table.Version.Next());
        }
    }

    private Task WithTimeout(Func<Task> call) => WithTimeout(async () =>
    {
        await call();
        return true;
    });

    private async Task<TResult> WithTimeout<TResult>(Func<Task<TResult>> call)
    {
        if (_isUnavailable)
            throw new TimeoutException("the Orleans membership table did not respond during shutdown");
        var called = CallAsync(call);
        await ((Task)called).WaitAsync(_stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            return await called.WaitAsync(_callTimeout);
        }
        catch (Exception failure) when (_stopping.IsCancellationRequested && StartRetry.IsOutage(failure))
        {
            GiveUp(failure);
            throw;
        }
    }

    private async Task<TResult> CallAsync<TResult>(Func<Task<TResult>> call)
    {
        try
        {
            return await _retry.CallAsync(call);
        }
        catch (DbException) when (_stopping.IsCancellationRequested)
        {
            // One broken connection of the pool is no outage. Changes name a version, so none is applied twice.
            return await call();
        }
    }

    private void GiveUp(Exception cause)
    {
        // This replaces the errors of each part of Orleans that cannot stop without the table.
        if (_stops.IsStopping && !_stops.LacksTable)
        {
            LogStoppingWithoutTable(_logger, cause.Message);
            _stops.NoteMissingTable();
        }
        _isUnavailable = true;
        // Orleans also waits after its last attempt, so it gets none for further changes of its status. Zero means no limit.
        _membership.MaxJoinAttemptTime = TimeSpan.FromTicks(1);
        // Without the table, no silo can be declared dead. A graceful stop would wait for those that are.
        _orleans.Hurry();
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Stopping Orleans without its membership table; the other silos declare this silo dead: {Reason}")]
    private static partial void LogStoppingWithoutTable(ILogger logger, string reason);
}
