using System.Text.RegularExpressions;

namespace Coordination.Tool.Output;

/// <summary>The last section of a command's help, which lists the properties of its <c>--output json</c>.</summary>
internal static partial class JsonHelp
{
    /// <summary>Writes the section, if the command has such output.</summary>
    /// <param name="command">The program's name and the command, such as <c>coordination job run</c>.</param>
    public static void Write(string command)
    {
        if (Describe(command.Split(' ', 2)[^1]) is not { } text)
            return;
        Console.WriteLine("JSON output:");
        foreach (Match line in Line().Matches(text))
            Console.WriteLine($"  {line.Value}");
    }

    private static string? Describe(string command) => command switch
    {
        "get" => "path, text (base64 if the data is not UTF-8), and the properties of 'stat'. With --at: path, text or base64, "
            + "and zxid, the last one of that moment.",
        "stat" or "set" or "create" => "path, session, version, cversion, aversion, dataLength, numChildren, ctime, mtime, czxid, "
            + "mzxid and pzxid. On a silo, 'stat' adds type (persistent, ephemeral, container or ttl), and timeToLive in "
            + "milliseconds.",
        "ls" => "An array of name and path. --long adds the properties of 'stat'.",
        "tree" => "name, path, readable (false if the ACL forbids it), and children, an array of the same form.",
        "rm" => "path, and deleted, the number of znodes.",
        "txn" => "An array of operation and path. A set adds the properties of 'stat'.",
        "acl" => "path, aversion, and acl, an array of scheme, id and permissions.",
        "quota" => "An array of path, count, bytes, countLimit, bytesLimit, countHardLimit and bytesHardLimit. A missing limit is "
            + "null.",
        "find" => "An array with the properties of 'stat'.",
        "grep" => "An array of path, binary (true if the data is not text) and lines. lines is an array of number, from 1, and "
            + "text, and is empty for binary data.",
        "du" => "An array of path, bytes and znodes.",
        "export" => "path, file, and the numbers znodes and ephemerals. An export to standard output prints the file itself in "
            + "JSON.",
        "cp" => "The numbers created, updated, deleted and unchanged.",
        "import" or "mirror" or "undo" => "The numbers created, updated, deleted and unchanged. With --dry-run: as for 'diff'.",
        "diff" => "An array of change (create, update or delete), path, and the flags data and acl, which say what changes.",
        "mv" => "path, and moved, the number of znodes.",
        "watch" => "One object per line: time, change (create, update, delete, acl, or lost if changes may be missing), path and "
            + "zxid. If they are known, data and previous follow. Each is null, or has text or base64.",
        "history" => "An array with the properties of 'watch', and session, cause (null, sessionEnd or server), identities, "
            + "address and clientName. A change that sets an ACL adds acl. If the deletion of a subtree began earlier, "
            + "deletionStart is that zxid. --group adds pattern, count, the number of deleted descendants, and firstDeletion if "
            + "one session has deleted several znodes of the pattern.",
        "locks" or "leaders" => "An array of path, type, state (holds or waits), since, session, address, text or base64, znode, "
            + "czxid (the fencing token) and clientName.",
        "ticks" => "An array of tick, in UTC, and local.",
        "jobs" => "An array of path, schedule, next, running, last, isPaused, isOverdue, isHanging, waiting (an array of tick and "
            + "reason), requested (an array of first and last), hasDroppedTick, hasMissedTicks, and the arrays entryErrors and "
            + "entryWarnings. running is an array of tick, owner (null before a takeover or a retry), attempt, started, retryAt, "
            + "message and isCancelled. last is null, or the last of 'job results' that was not skipped.",
        "job results" => "An array of tick, firstTick, run, outcome (succeeded, failed, skipped or abandoned), owner, attempts, "
            + "started, finished and message.",
        "job periods" => "An array of from, until and state.",
        "job pause" or "job resume" or "job run" or "job rerun" or "job force" or "job mark" or "job fill" or "job cancel" =>
            "path, action, requested (null, or first and last), and dependents, an array of path and requested.",
        "queues" => "An array of path, elements, claimed, retrying, oldestSeconds, overdue, hanging and deadLetters.",
        "dead-letters" => "An array of name, id, time, attempts, reason, and text or base64. With --put-back or --delete: putBack "
            + "or deleted, an array of names.",
        "partitions" => "An array of path, partition, owner, token, assigned, and standbys, an array of names.",
        "top" => "seconds, total, clients (an array of client, rates, path and pathShare), paths (an array of path, rates, client "
            + "and clientShare) and notes. total and rates have requests, bytes, watches and errors per second. A client has "
            + "session, clientName, address, identities and server. Shares are from 0 to 1.",
        "restrict" => "An array of client, rate (null for a block) and until.",
        "end-session" => "session, isEnded, the number of ephemerals, and their paths.",
        "sessions" => "An array of session, address, server, connected, timeout in milliseconds, ephemerals (an array of paths) "
            + "and clientName.",
        "status" => "servers, problems and findings. servers is an array of server, role, version, zxid, lag, clients, "
            + "minLatency, avgLatency, maxLatency, outstanding, znodes, flushTime, elections, isDraining, isWaiting and id, with "
            + "times in milliseconds. problems has the messages that always fail the command. findings includes those, and is an "
            + "array of cause, severity, server, text, evidence and action. PostgreSQL adds logGrain, with silo, isWriting, and "
            + "the reason why the silos take turns.",
        "console-link" => "url.",
        "backup" or "inspect" => "file, origin (silo or client), time, zxid, and the numbers znodes, bytes (of data), counters "
            + "and length (of the file). An incomplete backup adds lacks, a message. 'inspect' adds ephemerals, and subtrees as "
            + "for 'du'.",
        "verify" => "For a file: as for 'backup'. For a folder: service, time, zxid, the number znodes, and the files of the "
            + "latest chain.",
        "restore" => "zxid (the last restored one), firstZxid (of new writes), service (null for a file), time, the number "
            + "znodes, and the arrays jobs, queues and counters. With --servers: as for 'import'.",
        "ensemble status" or "ensemble add" or "ensemble remove" or "ensemble replace" or "ensemble transfer"
            or "ensemble resize" =>
            "version, problems, and servers, an array of id, address, role, state, lag and clients. For 'ensemble status', a "
            + "server also has flushTime in milliseconds, elections and priority.",
        "ensemble recover" => "server, zxid, committedZxid, isRecovered, the chosen dataDir, hasAllWrites, the number of "
            + "sessions, and keepsSessions.",
        "rebalance" or "drain" => "servers (an array of server, before, after and isDraining), and two numbers of clients: "
            + "disconnected, and returned to a silo without room.",
        "database recover" => "zxid, firstZxid, and the number of ended sessions.",
        "migrate check" => "An array of subject and problem.",
        "migrate config" => "An array of name and value. The value of a secret is null.",
        "migrate import" or "migrate export" => "znodes, sessions, zxid, firstZxid, and warnings, an array of messages.",
        "migrate verify" => "equal, result (a message) and warnings.",
        "migrate takeover" => "zxid, added (the number of transactions from files) and warnings.",
        "migrate unlock" => "wasLocked and warnings.",
        _ => null,
    };

    [GeneratedRegex(@"\S.{0,97}(?= |$)")]
    private static partial Regex Line();
}
