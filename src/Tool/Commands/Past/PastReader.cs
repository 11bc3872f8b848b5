using System.Text.Json;
using Coordination.Client;
using Coordination.Client.Requests;
using Coordination.Inspection.Times;
using Coordination.Protocol;
using Coordination.Server.History;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;
using Coordination.ZooKeeperFrontend.History;

namespace Coordination.Tool.Commands.Past;

/// <summary>Lets a silo search its log. Paths are below the root of the connection string.</summary>
/// <param name="scope">The command.</param>
/// <param name="client">The client.</param>
/// <param name="feature">What needs the log, for messages.</param>
/// <param name="alternative">What a user of Apache ZooKeeper can do instead; empty if nothing.</param>
internal sealed class PastReader(CommandScope scope, CoordinationClient client, string feature, string alternative = "")
{
    private readonly string _root = ConnectionOptions.Root(scope.Arguments);

    /// <summary>The beginning of the log at the last search.</summary>
    public HistoryReach? Reach { get; private set; }

    /// <summary>Says how far back the log reaches.</summary>
    public string ReachText => Reach is { } reach
        ? $"it begins at {ZnodeText.Time(reach.Time.ToUnixTimeMilliseconds())}, zxid {ZnodeText.Hex(reach.Zxid)}"
        : "it is empty";

    public static LogPoint? PointOf(Moment? moment) => moment is { } given ? new LogPoint(given.Zxid, given.Time) : null;

    public static string Describe(LogPoint point) =>
        point.Zxid is { } zxid ? $"zxid {ZnodeText.Hex(zxid)}" : ZnodeText.Time(point.Time!.Value.ToUnixTimeMilliseconds());

    /// <exception cref="ToolException">The server has not reached the zxid.</exception>
    public async Task<LogPlace> FindAsync(LogPoint point)
    {
        var response = await SendAsync(new PastRequest(Point: point));
        CheckReached(point, response);
        return response.Place!.Value;
    }

    /// <summary>Finds the last zxid of a moment.</summary>
    /// <exception cref="ToolException">The log does not contain all later changes.</exception>
    public async Task<long> FindZxidAsync(LogPoint point, string advice = "") =>
        await FindAsync(point) is { IsInLog: true } place ? place.Zxid : throw NotReached(point, advice);

    /// <exception cref="ToolException">The log does not contain all changes after the zxid, or they are too many.</exception>
    public async Task<PastState> ReadStateAsync(string path, bool isRecursive, long zxid, string advice = "")
    {
        var request = new StateRequest(ChrootPath.ToServer(_root, path), isRecursive, zxid);
        var state = (await SendAsync(new PastRequest(State: request))).State!;
        if (state.Gaps.HasFlag(PastGaps.Trimmed))
            throw NotReached(new LogPoint(zxid), advice);
        if (state.Gaps.HasFlag(PastGaps.TooLarge))
        {
            throw new ToolException(
                ExitCode.Failure,
                $"the changes of {path} since zxid {ZnodeText.Hex(zxid)} exceed the limits of a search: 64 MB of data, or 1 GB of "
                + "log. Choose a smaller subtree or a later time. 'restore --log --until' writes any state since a backup into a "
                + $"new folder{advice}");
        }
        return state with
        {
            Znodes = [.. state.Znodes.Select(znode => znode with { Path = ToClient(znode.Path) })],
            Deletion = state.Deletion is { } deletion ? deletion with { Path = ToClient(deletion.Path) } : null,
        };
    }

    public async Task<(IEnumerable<PastChange> Changes, HistoryCursor? Next)> ReadChangesAsync(ChangesRequest request)
    {
        var filter = request.Filter with { RootLength = _root.Length };
        var response = await SendAsync(
            new PastRequest(Changes: request with { Path = ChrootPath.ToServer(_root, request.Path), Filter = filter }));
        CheckReached(filter.Since, response);
        CheckReached(filter.Until, response);
        var changes = response.Changes!.Select(change => change with
        {
            Path = ToClient(change.Path),
            Group = change.Group is { } group ? group with { Pattern = ChangeGroups.PatternOf(ToClient(change.Path)) } : null,
        });
        return (changes, response.Next);
    }

    private static void CheckReached(LogPoint? point, PastResponse response)
    {
        if (point is { } given && given.Zxid > response.LastZxid)
        {
            throw new ToolException(
                ExitCode.ConditionFailed, $"there is no {Describe(given)} yet; the last one is {ZnodeText.Hex(response.LastZxid)}");
        }
    }

    private ToolException NotReached(LogPoint point, string advice) =>
        new(ExitCode.ConditionFailed, $"the log does not reach back to {Describe(point)}: {ReachText}{advice}");

    private string ToClient(string path) => ChrootPath.ToClient(_root, path);

    private async Task<PastResponse> SendAsync(PastRequest request)
    {
        // Apache ZooKeeper closes the connection for an unknown operation.
        if (!await client.HasAsync(Extension.WatchFrom, scope.CancellationToken))
        {
            throw new ToolException(
                ExitCode.ConditionFailed, $"{feature} needs the log of a silo, which Apache ZooKeeper does not offer{alternative}");
        }
        using var bytes = await DownloadAsync(JsonSerializer.SerializeToUtf8Bytes(request, PastJson.Default.PastRequest));
        var response = JsonSerializer.Deserialize(bytes, PastJson.Default.PastResponse)!;
        Reach = response.Reach;
        return response.Error is { } error ? throw new ToolException(ExitCode.Failure, error) : response;
    }

    // The silo ends a search after ten minutes.
    private async Task<MemoryStream> DownloadAsync(byte[] search)
    {
        var bytes = new MemoryStream();
        try
        {
            for (int number = 0; ; number++)
            {
                var chunk = await client.SendAsync(new ChunkRequest(number, number == 0 ? search : null), scope.CancellationToken);
                bytes.Write(chunk.Bytes);
                if (chunk.IsLast)
                    break;
            }
        }
        catch (CoordinationException e) when (e.Code == ErrorCode.Unimplemented)
        {
            throw new ToolException(ExitCode.ConditionFailed, $"{feature} needs a later version of the silo{alternative}");
        }
        catch (CoordinationException e) when (e is ConnectionLossException || e.Code == ErrorCode.HistoryLost)
        {
            throw new ToolException(ExitCode.NoConnection, "the connection was lost while the silo searched its log");
        }
        catch (CoordinationException e) when (e.Code == ErrorCode.SystemError)
        {
            throw new ToolException(ExitCode.Failure, "the silo cannot search its log; its output has the cause");
        }
        catch (CoordinationException e) when (e.Code == ErrorCode.RequestTimeout)
        {
            throw new ToolException(ExitCode.Failure, "the silo has ended the search, because it took too long");
        }
        bytes.Position = 0;
        return bytes;
    }

    private sealed class ChunkRequest(int number, byte[]? search) : PendingRequest<BackupChunk>
    {
        internal override string Name => "history";

        internal override OperationCode Operation => OperationCode.History;

        internal override bool IsConnectionScoped => true;

        protected override void WriteBody(JuteBuffer buffer)
        {
            buffer.WriteInt(number);
            buffer.WriteBuffer(search);
        }

        protected override BackupChunk Read(ErrorCode error, ref JuteReader body) =>
            new(body.ReadBufferAsArray() ?? [], body.ReadBool());
    }
}
