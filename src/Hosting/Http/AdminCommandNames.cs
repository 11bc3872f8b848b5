using System.Collections.Frozen;

namespace Coordination.Hosting.Http;

/// <summary>The names of the commands of ZooKeeper's AdminServer.</summary>
internal static class AdminCommandNames
{
    // Each name is followed by its aliases.
    private static readonly string[][] _supported =
    [
        ["configuration", "conf", "config"], ["connection_stat_reset", "crst"], ["connections", "cons"], ["dirs"], ["dump"],
        ["environment", "env", "envi"], ["is_read_only", "isro"], ["last_snapshot", "lsnp"], ["leader", "lead"],
        ["monitor", "mntr"], ["observer_connection_stat_reset", "orst"], ["observers", "obsr"], ["ruok"], ["server_stats", "srvr"],
        ["stat_reset", "srst"], ["stats", "stat"], ["voting_view"], ["watch_summary", "wchs"], ["watches", "wchc"],
        ["watches_by_path", "wchp"],
    ];

    private static readonly FrozenDictionary<string, string> _byAlias = _supported
        .SelectMany(static names => names, static (names, alias) => KeyValuePair.Create(alias, names[0])).ToFrozenDictionary();

    /// <summary>The commands that silos have, without their aliases.</summary>
    public static IEnumerable<string> All => _supported.Select(static names => names[0]);

    /// <summary>Returns the command with a name or an alias; null if silos have none.</summary>
    public static string? Find(string alias) => _byAlias.GetValueOrDefault(alias);

    /// <summary>Returns the error for a command that only ZooKeeper has; null for any other name.</summary>
    public static string? ExplainMissing(string alias) => alias switch
    {
        "snapshot" or "snap" => "Silos do not have this command. Use 'coordination backup'",
        "restore" or "rest" => "Silos do not have this command. Use 'coordination restore'",
        "hash" or "get_trace_mask" or "gtmk" or "set_trace_mask" or "stmk" or "initial_configuration" or "icfg"
            or "system_properties" or "sysp" or "zabstate" => "Silos do not have this command",
        _ => null,
    };
}
