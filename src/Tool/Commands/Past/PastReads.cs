using Coordination.Client;
using Coordination.Inspection.Times;
using Coordination.Server.History;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Past;

/// <summary>Reads the past for <c>get --at</c> and <c>watch --from</c>.</summary>
/// <remarks>The assemblies of the server are loaded only if these options are given.</remarks>
internal static class PastReads
{
    /// <summary>Reads the data that a znode had at a moment, and the last zxid of that moment.</summary>
    /// <exception cref="ToolException">The znode did not exist, or its data is unknown or hidden.</exception>
    public static async Task<(ReadOnlyMemory<byte> Data, long Zxid)> GetAsync(
        CommandScope scope, CoordinationClient client, string path, Moment moment)
    {
        var reader = new PastReader(scope, client, "get --at");
        var point = PastReader.PointOf(moment)!.Value;
        long zxid = await reader.FindZxidAsync(point);
        // After the zxid is fixed and before the search, so that the search includes every change that this read shows.
        var current = await TryGetAsync(client, path, scope.CancellationToken);
        var state = await reader.ReadStateAsync(path, isRecursive: false, zxid);
        string when = PastReader.Describe(point);
        var past = state.Znodes.SingleOrDefault();
        if (past is { Existed: false })
            throw new ToolException(ExitCode.NotFound, $"{path} did not exist at {when}");
        if (past is null && current is null && state.Gaps == PastGaps.None)
            throw new ToolException(ExitCode.NotFound, $"{path} did not exist at {when}, or its ACL hides it");
        return past?.DataStatus switch
        {
            PastValue.Known => (past.Data, zxid),
            null or PastValue.Unchanged when current is { } znode && znode.Stat.Mzxid <= zxid => (znode.Data, zxid),
            PastValue.OutsideLog => throw new ToolException(
                ExitCode.ConditionFailed,
                $"the log does not reach back to the write of the data that {path} had at {when}: {reader.ReachText}"),
            PastValue.Withheld => throw new ToolException(
                ExitCode.AccessDenied,
                $"the ACL that {path} had at {when} is older than the log, so only the superuser may read it"),
            _ => throw new ToolException(ExitCode.AccessDenied, $"the ACL of {path} does not allow reading its data of {when}"),
        };
    }

    /// <summary>Returns the zxid after which a watch begins. Warns if the log lacks changes that it should report.</summary>
    public static async Task<long> FindStartAsync(CommandScope scope, CoordinationClient client, string path, Moment moment)
    {
        var reader = new PastReader(scope, client, "watch --from");
        var point = PastReader.PointOf(moment)!.Value;
        var place = await reader.FindAsync(point.JustBeforeTime());
        if (place.IsInLog)
            return place.Zxid;
        // The log of a new service has no entry before its first one.
        if (reader.Reach is { IsComplete: true })
            return 0;
        Messages.Warning($"the log does not reach back to {PastReader.Describe(point)}: {reader.ReachText}");
        if (scope.IsJson)
        {
            string time = ZnodeText.Time((reader.Reach?.Time ?? DateTimeOffset.UtcNow).ToUnixTimeMilliseconds());
            JsonOutput.Write(new WatchJson(time, "lost", path, ZnodeText.Hex(place.Zxid), null, null), isIndented: false);
        }
        return place.Zxid;
    }

    private static async Task<Znode?> TryGetAsync(CoordinationClient client, string path, CancellationToken cancellationToken)
    {
        try
        {
            return await client.GetDataAsync(path, cancellationToken);
        }
        catch (NoNodeException)
        {
            return null;
        }
    }
}
