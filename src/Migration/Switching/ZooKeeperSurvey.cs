using System.Text;
using Coordination.Ensemble.Switching;
using Coordination.Migration.Files;

namespace Coordination.Migration.Switching;

/// <summary>What the operator has confirmed about ZooKeeper's folders.</summary>
/// <param name="AcceptsData"><c>--zoo-cfg-accept-data</c>: gaps in the logs, and the traces of a reconfig.</param>
/// <param name="AcceptsNoLogs"><c>--replace-without-logs</c>.</param>
internal readonly record struct SurveyConfirmations(bool AcceptsData, bool AcceptsNoLogs);

/// <summary>What a silo finds when it loads ZooKeeper's folders before a switch in place.</summary>
/// <param name="Zxid">The last zxid that loads.</param>
/// <param name="Bytes">An estimate of the size of the import.</param>
/// <param name="Problem">Why the folders do not count; null if they do.</param>
internal sealed record ZooKeeperSurvey(long Zxid, long Bytes, string? Problem)
{
    private const int BytesPerZnode = 150;
    private const string Confirm = "(--zoo-cfg-accept-data true overrides that)";

    private static readonly SwitchRules _rules = new();

    /// <summary>Whether the server has run in an ensemble. A standalone server stores no epoch.</summary>
    public bool IsOfMember { get; init; }

    /// <param name="file">The server's configuration, which has a dataDir.</param>
    /// <param name="confirmed">What the operator has confirmed.</param>
    /// <param name="load">Loads the folder.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    public static ZooKeeperSurvey Read(
        ZooCfg file, SurveyConfirmations confirmed, Func<ServerFolder, ServerState> load, CancellationToken cancellationToken)
    {
        string source = file.DataDir!;
        if (!ServerFolder.HasData(source) && !ServerFolder.HasData(file.DataLogDir ?? source))
            return Failed($"the dataDir {source} {(Directory.Exists(source) ? "has no data of ZooKeeper" : "does not exist")}");
        try
        {
            var folder = ServerFolder.Open(source, file.DataLogDir ?? source);
            using var server = load(folder);
            string? problem = FindMissingData(file, folder, server, confirmed) ?? FindPendingReconfig(file, confirmed);
            return problem is null ? ReadTree(file, folder, server, confirmed, cancellationToken) : Failed(problem);
        }
        catch (IOException failure)
        {
            return Failed(failure.Message.TrimEnd('.'));
        }
    }

    /// <summary>The ids of the voters in lines such as <c>server.1=host:2888:3888:observer;2181</c>, in ascending order.</summary>
    public static long[] VotersIn(IEnumerable<string> lines) =>
    [
        .. from line in lines
           let sides = line.Split('=', 2, StringSplitOptions.TrimEntries)
           where sides.Length == 2 && sides[0].StartsWith("server.", StringComparison.Ordinal)
           where !sides[1].Split(';')[0].TrimEnd().EndsWith(":observer", StringComparison.OrdinalIgnoreCase)
           let id = long.TryParse(sides[0].AsSpan("server.".Length), out long number) ? number : -1
           orderby id
           select id,
    ];

    private static ZooKeeperSurvey Failed(string problem) => new(0, 0, problem);

    private static string? FindMissingData(ZooCfg file, ServerFolder folder, ServerState server, SurveyConfirmations confirmed)
    {
        bool hasGap = folder.Logs.Count > 0 && server.Gaps.Count > 0 && !confirmed.AcceptsData;
        if (!_rules.Counts(!hasGap, folder.Epoch, Math.Max(1, VotersIn(file.ServerLines).Length)))
        {
            return hasGap
                ? $"{server.Gaps[0]}. Check that the dataLogDir is mounted {Confirm}"
                : $"the server of {folder.Path} has never followed a leader of ZooKeeper";
        }
        // AcceptsData confirms only the missing logs that show as a gap. Operators have set it for other reasons, too.
        if (folder.Logs.Count == 0
            && !_rules.CountsWithoutLogs(confirmed.AcceptsNoLogs || (confirmed.AcceptsData && server.Gaps.Count > 0)))
        {
            return $"{file.DataLogDir ?? folder.Path} contains no transaction log, so the writes after the last snapshot can be "
                + "missing. Check that the dataLogDir is mounted. An idle ZooKeeper writes a log for the next session, such as "
                + "that of 'coordination migrate check'. If the logs were deleted, restart the servers of an ensemble in turn, but "
                + "copy the znodes of a standalone one before you stop it (--replace-without-logs true accepts the loss)";
        }
        return FindMisplacedLog(file, folder);
    }

    // The server has last run without the dataLogDir of this configuration.
    private static string? FindMisplacedLog(ZooCfg file, ServerFolder folder)
    {
        if (file.DataLogDir is null || folder.Snapshots.Count == 0)
            return null;
        var beside = ServerFolder.Open(folder.Path, dataLogDir: null).Logs;
        return beside is [.., var last] && (folder.Logs.Count == 0 || last.Zxid > folder.Logs[^1].Zxid)
            ? $"{last.Path} is later than all logs in the dataLogDir {file.DataLogDir}. Set the dataLogDir that ZooKeeper has used"
            : null;
    }

    // ZooKeeper 3.5.8 and 3.6.1 write this file after each election, with the same voters.
    private static string? FindPendingReconfig(ZooCfg file, SurveyConfirmations confirmed)
    {
        string pending = $"{file.Path}.dynamic.next";
        return !File.Exists(pending) || confirmed.AcceptsData
            || VotersIn(File.ReadAllLines(pending)).SequenceEqual(VotersIn(file.ServerLines))
                ? null
                : $"{pending} shows that a reconfig of ZooKeeper is not complete {Confirm}";
    }

    private static ZooKeeperSurvey ReadTree(
        ZooCfg file, ServerFolder folder, ServerState server, SurveyConfirmations confirmed, CancellationToken cancellationToken)
    {
        long bytes = 0;
        foreach (var znode in server.ReadTree().Read())
        {
            cancellationToken.ThrowIfCancellationRequested();
            bytes += BytesPerZnode + znode.Path.Length + (znode.Data?.Length ?? 0);
            if (!znode.Path.Span.SequenceEqual(ServerZnodes.Config))
                continue;
            long[] stored = VotersIn(Encoding.UTF8.GetString(znode.Data.GetValueOrDefault().Span).Split('\n'));
            // Only a reconfig gives the znode a transaction's zxid.
            string? problem = file.IsTrue("reconfigEnabled") || (uint)znode.Mzxid != 0
                ? CompareDynamicVoters(file, stored, confirmed)
                : CompareStaticVoters(file, stored, folder);
            if (problem is not null)
                return Failed(problem);
        }
        return new ZooKeeperSurvey(server.LastZxid, bytes, Problem: null) { IsOfMember = folder.Epoch >= 0 };
    }

    // An image's default says nothing about the voters. SwitchRules.MayServeAlone decides then.
    private static string? CompareDynamicVoters(ZooCfg file, long[] stored, SurveyConfirmations confirmed)
    {
        long[] voters = VotersIn(file.ServerLines);
        bool hasList = voters.Length > 0 && !(file.HasDefaultServers && file.ServerCount == 1);
        return stored.Length > 0 && hasList && !stored.SequenceEqual(voters) && !confirmed.AcceptsData
            ? $"{Describe(stored, voters)} {Confirm}"
            : null;
    }

    // Without a reconfig, the znode is a copy of the zoo.cfg at the time of the snapshot. A rolling change of the servers restarts
    // the leader, so a snapshot of an earlier epoch proves nothing.
    private static string? CompareStaticVoters(ZooCfg file, long[] stored, ServerFolder folder)
    {
        long[] voters = VotersIn(file.ServerLines);
        bool isCurrent = folder.Snapshots is [var last, ..] && Engine.Zxid.EpochOf(last.Zxid) == folder.Epoch;
        return isCurrent && file.ServerCount > 1 && !_rules.ListsAllVoters(voters, stored)
            ? $"{Describe(stored, voters)}. Correct the list. If you have just removed servers, start ZooKeeper here again, and "
                + "restart its leader"
            : null;
    }

    private static string Describe(long[] stored, long[] voters) =>
        $"ZooKeeper's data has the voters {string.Join(", ", stored)}, but its configuration lists {string.Join(", ", voters)}";
}
