using System.Text;
using Coordination.Engine;
using Coordination.Engine.Security;
using Coordination.Protocol;
using Coordination.Server.Memory;
using Coordination.Storage;

namespace Coordination.Server.History;

/// <summary>Reads from the log which client changed a znode or a subtree, when, and with which data before and after.</summary>
/// <remarks>The log has no index by path, so a call searches it backwards, up to <see cref="HistoryLimits"/>. The log of a data
/// folder is read on the caller's thread, which must not be that of a socket.</remarks>
internal sealed class ChangeHistory(ILog log, Replica replica, LogReadRoom room, HistoryLimits limits) : IDisposable
{
    private const int MaxSearches = 2;

    private static readonly TimeSpan _maxWait = TimeSpan.FromSeconds(30);

    private readonly LogPoints _points = new(log, replica);
    private readonly SemaphoreSlim _searches = new(MaxSearches);

    /// <summary>Reads a page of the changes that this silo has applied, and that the ACLs allow the reader to see.</summary>
    /// <exception cref="ArgumentException">The path or the limit is invalid.</exception>
    /// <exception cref="LogUnavailableException">The log cannot be read now, or too many searches are running.</exception>
    public async Task<HistoryPage> ReadAsync(HistoryQuery query, CancellationToken cancellationToken)
    {
        var (changes, next) = await SearchAsync(query, limits.PageCost, cancellationToken);
        return new HistoryPage(changes, next, await ReadReachAsync(cancellationToken));
    }

    /// <summary>Reads one change again, and searches further than a page does for the data before it.</summary>
    /// <param name="cursor">Its <see cref="PastChange.Cursor"/>.</param>
    /// <param name="reader">The identities of the user, to which the ACLs apply.</param>
    /// <returns>Null if the log does not contain the change, or if the reader may not see it.</returns>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    public async Task<PastChange?> ReadChangeAsync(
        string path, HistoryCursor cursor, Identity[] reader, CancellationToken cancellationToken)
    {
        if (cursor.Index == int.MaxValue)
            return null;
        var query = new HistoryQuery(path, reader) { Limit = 1, Before = cursor with { Index = cursor.Index + 1 } };
        var (changes, _) = await SearchAsync(query, limits.ChangeCost, cancellationToken);
        return changes.Find(change => change.Cursor == cursor);
    }

    /// <summary>Reads how far back the history reaches; null if the log is empty.</summary>
    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    public Task<HistoryReach?> ReadReachAsync(CancellationToken cancellationToken) => _points.ReadReachAsync(cancellationToken);

    /// <summary>Finds the last zxid of a time, or checks a zxid.</summary>
    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    public Task<LogPlace> FindAsync(LogPoint point, CancellationToken cancellationToken) =>
        _points.FindAsync(point, cancellationToken);

    /// <summary>Reads how a znode or a subtree differed from the present at a zxid, as far as the reader may see it.</summary>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    public Task<PastState> ReadStateAsync(
        string path, bool isRecursive, long zxid, Identity[] reader, CancellationToken cancellationToken)
    {
        var scope = ScopeOf(path, isRecursive, reader);
        return LimitAsync(reader, SearchAsync, cancellationToken);

        async Task<PastState> SearchAsync(LogReadRoom.Lease lease)
        {
            var state = await new PastStateSearch(log, replica, scope, zxid, limits, lease).RunAsync(cancellationToken);
            var roots = state.Znodes.Where(znode => isRecursive && znode.Existed).Select(static znode => znode.Path);
            var deletions = new DeletionSearch(log, replica, limits.ChangeCost);
            return state with { Deletion = await deletions.FindAroundAsync(zxid, roots, cancellationToken) };
        }
    }

    public void Dispose() => _searches.Dispose();

    private static PastScope ScopeOf(string path, bool isRecursive, Identity[] reader) =>
        Encoding.UTF8.GetBytes(path) is var top && ZnodePath.IsValid(top)
            ? new PastScope(top, isRecursive, reader)
            : throw new ArgumentException("the path is not a valid path of a znode", nameof(path));

    private async Task<T> LimitAsync<T>(
        Identity[] reader, Func<LogReadRoom.Lease, Task<T>> search, CancellationToken cancellationToken)
    {
        if (!await _searches.WaitAsync(_maxWait, cancellationToken))
            throw new LogUnavailableException("too many searches of the history are running");
        try
        {
            using var lease = room.Open(Principal.Of(reader));
            await lease.GrowAsync(BackwardLogReader.MaxWindowBytes, cancellationToken);
            return await search(lease);
        }
        finally
        {
            _searches.Release();
        }
    }

    private Task<(List<PastChange> Changes, HistoryCursor? Next)> SearchAsync(
        HistoryQuery query, long maxCost, CancellationToken cancellationToken)
    {
        var scope = ScopeOf(query.Path, query.IsRecursive, query.Reader);
        if (query.Limit is < 1 or > HistoryQuery.MaxLimit)
            throw new ArgumentException($"the limit must be between 1 and {HistoryQuery.MaxLimit}", nameof(query));
        return LimitAsync(
            query.Reader, lease => new PageSearch(log, replica, scope, query, limits, maxCost, lease).RunAsync(cancellationToken),
            cancellationToken);
    }
}
