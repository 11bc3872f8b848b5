using System.Text.Json;
using Coordination.Client;
using Coordination.Engine.ChangeStreams;
using Coordination.Inspection.Restoring;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.History;
using Coordination.Storage;
using Coordination.WebConsole;
using Coordination.WebConsole.Servers;
using Coordination.ZooKeeperFrontend.History;
using HistoryPage = Coordination.WebConsole.Servers.HistoryPage;

namespace Coordination.Hosting.Http.ConsoleHosting;

/// <summary>Passes the silo's <see cref="ChangeHistory"/> to the console.</summary>
internal sealed class SiloHistory(ChangeHistory history, Replica replica, Func<ConsoleRequest, Identity[]> identitiesOf)
    : IHistorySource
{
    private const int MaxLargePages = 3;
    private const int MaxSmallPageBytes = 256 << 10;
    // The data, and the same in UTF-16.
    private const int MemoryPerByte = 3;

    // Each search takes a place. A large page keeps it until its client has received it.
    private readonly SemaphoreSlim _places = new(MaxLargePages);

    public async Task<HistoryPage> ReadAsync(ConsoleRequest request, HistorySearch search)
    {
        var query = new HistoryQuery(request.Path, identitiesOf(request))
        {
            IsRecursive = search.WithDescendants,
            Limit = search.Max,
            Before = search.Cursor.Length == 0 ? null : Parse(search.Cursor),
            IsGrouped = search.IsGrouped,
            FindsDeletionStarts = true,
            Filter = new HistoryFilter
            {
                Since = search.Since is { } since ? new LogPoint(since.Zxid, since.Time) : null,
                Until = search.Until is { } until ? new LogPoint(until.Zxid, until.Time) : null,
                // Both have the numbers of the extension watch-from.
                Kinds = search.Kinds?.Select(static kind => (ZnodeUpdateKind)kind).ToArray(),
                Client = search.Client,
                PathPart = search.PathPart,
                HidesEphemerals = !search.WithEphemerals,
            },
        };
        var page = await SearchAsync(request, () => ReadPageAsync(request, query));
        foreach (var (name, moment) in new[] { ("since", search.Since), ("until", search.Until) })
        {
            if (moment?.Zxid > replica.LastZxid)
            {
                throw ConsoleException.BadRequest(
                    $"The parameter {name} is a zxid that does not exist yet; the last one is 0x{replica.LastZxid:x}.");
            }
        }
        return new HistoryPage([.. page.Changes.Select(Convert)], page.Next?.ToString(), page.Reach?.Time);
    }

    public Task<HistoryEntry?> FindAsync(ConsoleRequest request, string id) => SearchAsync(request, async () =>
        await history.ReadChangeAsync(request.Path, Parse(id), identitiesOf(request), request.Token) is { } change
            ? Convert(change)
            : null);

    public Task<EarlierTree> ReadAccessAsync(ConsoleRequest request, string path, long zxid) => SearchAsync(request, async () =>
    {
        var state = await history.ReadStateAsync(path, isRecursive: false, zxid, identitiesOf(request), request.Token);
        var earlier = new EarlierTree();
        foreach (var znode in state.Znodes)
            PastZnodes.Add(earlier, znode with { DataStatus = PastValue.Known, Data = null });
        return earlier;
    });

    private async Task<Server.History.HistoryPage> ReadPageAsync(ConsoleRequest request, HistoryQuery query)
    {
        bool needsPlace = !request.Http.Items.ContainsKey(_places);
        if (needsPlace)
            await _places.WaitAsync(request.Token);
        long bytes = 0;
        try
        {
            var page = await history.ReadAsync(query, request.Token);
            bytes = page.Changes.Sum(static one => one.Path.Length + LengthOf(one.Before) + LengthOf(one.After));
            ResponseMemory.Of(request.Http).Hold(MemoryPerByte * bytes);
            return page;
        }
        finally
        {
            if (needsPlace && bytes > MaxSmallPageBytes)
                KeepPlace(request);
            else if (needsPlace)
                _places.Release();
        }
    }

    // The request's timeout limits how long a slow client keeps the place.
    private void KeepPlace(ConsoleRequest request)
    {
        request.Http.Items.Add(_places, null);
        request.Token.Register(ResponseMemory.Of(request.Http).Abort);
        request.Http.Response.OnCompleted(() => Task.FromResult(_places.Release()));
    }

    private static long LengthOf(PastData data) => data.Bytes?.Length ?? 0;

    private static async Task<T> SearchAsync<T>(ConsoleRequest request, Func<Task<T>> search)
    {
        // The client brings the replica up to date with the other silos.
        await request.GetClientAsync();
        try
        {
            return await search();
        }
        catch (ArgumentException)
        {
            throw ConsoleException.BadRequest($"{request.Path} is not a path: it has a forbidden character.");
        }
        catch (LogUnavailableException e)
        {
            throw new ConsoleException(StatusCodes.Status503ServiceUnavailable, $"The log cannot be read now: {e.Message}");
        }
    }

    private static HistoryCursor Parse(string text) => HistoryCursor.TryParse(text, out var cursor)
        ? cursor
        : throw ConsoleException.BadRequest("The URL has an invalid place in the history.");

    private static HistoryEntry Convert(PastChange change) => new(
        change.Cursor.ToString(), change.Zxid, change.Time, KindOf(change), change.Path)
    {
        Session = change.SessionId,
        Cause = change.Cause == ChangeCause.SessionEnd ? "sessionEnd" : change.Origin is { IsService: true } ? "server" : null,
        Identities = SiloReporter.NamesOf(change.Origin?.Identities ?? []),
        Address = change.Origin?.Address,
        ClientName = change.Origin?.ClientName,
        Before = BytesOf(change.Before),
        WasNull = change.Before.Bytes is null,
        After = BytesOf(change.After),
        MissingData = ReasonOf(change.Before) ?? ReasonOf(change.After),
        Acl = change.Acl,
        DeletionStart = change.DeletionStart,
        Group = change.Group is { } group ? new HistoryGroup(group.Pattern, group.Count, group.Since, group.Descendants) : null,
    };

    private static ZnodeChangeKind KindOf(PastChange change) => change.Operation switch
    {
        ZnodeUpdateKind.Created => ZnodeChangeKind.Created,
        ZnodeUpdateKind.Deleted => ZnodeChangeKind.Deleted,
        ZnodeUpdateKind.DataSet => ZnodeChangeKind.DataSet,
        _ => ZnodeChangeKind.AclSet,
    };

    private static byte[]? BytesOf(PastData data) => data.Status == PastDataStatus.Known ? data.Bytes ?? [] : null;

    private static string? ReasonOf(PastData data) =>
        data.Status is PastDataStatus.Known or PastDataStatus.NoZnode
            ? null
            : JsonNamingPolicy.CamelCase.ConvertName($"{data.Status}");
}
