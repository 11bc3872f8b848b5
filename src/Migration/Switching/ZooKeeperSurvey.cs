using System.Text;
using Coordination.Ensemble.Switching;
using Coordination.Migration.Files;

namespace Coordination.Migration.Switching;

/// <summary>What a silo finds when it loads ZooKeeper's folders before a switch in place.</summary>
/// <param name="Zxid">The last zxid that loads.</param>
/// <param name="Bytes">An estimate of the size of the import.</param>
/// <param name="Problem">Why the folders do not count; null if they do.</param>
internal sealed record ZooKeeperSurvey(long Zxid, long Bytes, string? Problem)
{
    private const int BytesPerZnode = 150;
    private const string Confirm = "(--zoo-cfg-accept-data true overrides that)";

    /// <param name="file">The server's configuration, which has a dataDir.</param>
    /// <param name="acceptsData">Whether the operator has confirmed files that seem incomplete.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    public static ZooKeeperSurvey Read(ZooCfg file, bool acceptsData, CancellationToken cancellationToken)
    {
        string source = file.DataDir!;
        if (!ServerFolder.HasData(source) && !ServerFolder.HasData(file.DataLogDir ?? source))
            return Failed($"the dataDir {source} {(Directory.Exists(source) ? "has no data of ZooKeeper" : "does not exist")}");
        try
        {
            return Load(file, ServerFolder.Open(source, file.DataLogDir ?? source), acceptsData, cancellationToken);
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

    private static ZooKeeperSurvey Load(ZooCfg file, ServerFolder folder, bool acceptsData, CancellationToken cancellationToken)
    {
        long[] voters = VotersIn(file.ServerLines);
        using var server = ServerState.Load(folder, cancellationToken);
        if (!new SwitchRules().Counts(server.Gaps.Count == 0 || acceptsData, folder.Epoch, Math.Max(1, voters.Length)))
        {
            return Failed(server.Gaps is [var gap, ..] && !acceptsData
                ? $"{gap}. Check that the dataLogDir is mounted {Confirm}"
                : $"the server of {folder.Path} has never followed a leader of ZooKeeper");
        }
        string pending = $"{file.Path}.dynamic.next";
        if (File.Exists(pending) && !acceptsData)
            return Failed($"{pending} shows that a reconfig of ZooKeeper is not complete {Confirm}");

        long bytes = 0;
        foreach (var znode in server.ReadTree().Read())
        {
            cancellationToken.ThrowIfCancellationRequested();
            bytes += BytesPerZnode + znode.Path.Length + (znode.Data?.Length ?? 0);
            // Without a reconfig, the znode is a copy of some earlier zoo.cfg. Only a reconfig gives it a transaction's zxid.
            if (!znode.Path.Span.SequenceEqual(ServerZnodes.Config) || !(file.IsTrue("reconfigEnabled") || (uint)znode.Mzxid != 0))
                continue;
            long[] logged = VotersIn(Encoding.UTF8.GetString(znode.Data.GetValueOrDefault().Span).Split('\n'));
            if (logged.Length > 0 && voters.Length > 0 && !logged.SequenceEqual(voters) && !acceptsData)
            {
                return Failed(
                    $"ZooKeeper's data has the voters {string.Join(", ", logged)}, but its configuration lists "
                    + $"{string.Join(", ", voters)} {Confirm}");
            }
        }
        return new ZooKeeperSurvey(server.LastZxid, bytes, Problem: null);
    }
}
