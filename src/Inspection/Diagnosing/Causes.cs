namespace Coordination.Inspection.Diagnosing;

/// <summary>The causes of findings. Scripts and alert rules depend on these names.</summary>
internal static class Causes
{
    public const string SlowDisk = "slow-disk";
    public const string LowDiskSpace = "low-disk-space";
    public const string SlowLink = "slow-link";
    public const string UnsafeDatabase = "unsafe-database";
    public const string BlockedVacuum = "blocked-vacuum";
    public const string VanishedSilo = "vanished-silo";
    public const string FrequentElections = "frequent-elections";
    public const string CheckpointBehind = "checkpoint-behind";
    public const string Memory = "memory";
    public const string SessionExpiries = "session-expiries";
    public const string OverdueBackup = "overdue-backup";
    public const string UncopiedWrites = "uncopied-writes";
    public const string ExpiringCertificate = "expiring-certificate";
    public const string DeadLetters = "dead-letters";
    public const string HangingClaim = "hanging-claim";
    public const string OverdueQueue = "overdue-queue";
    public const string HighCounter = "high-counter";
    public const string NotServing = "not-serving";
    public const string LogUnavailable = "log-unavailable";
    public const string LogNotWritable = "log-not-writable";
    public const string Draining = "draining";
    public const string FailingTask = "failing-task";
    public const string StalledDisk = "stalled-disk";
    public const string Behind = "behind";
    public const string MissingServer = "missing-server";
    public const string Damaged = "damaged";
    public const string DifferentTree = "different-tree";
    public const string OtherEnsemble = "other-ensemble";
    public const string MovedServer = "moved-server";
    public const string BootstrapAllowed = "bootstrap-allowed";
    public const string UnreplacedServer = "unreplaced-server";
    public const string ChangedZooKeeper = "changed-zookeeper";
    public const string SlowedClient = "slowed-client";
    public const string TakingTurns = "taking-turns";
    public const string Jobs = "jobs";

    // Only a reader of several servers finds these.
    public const string NoResponse = "no-response";
    public const string WrongServers = "wrong-servers";

    /// <summary>The causes that a silo finds by itself.</summary>
    public static IReadOnlyList<string> OfSilo { get; } =
    [
        DeadLetters, HangingClaim, OverdueQueue, HighCounter,
        UnsafeDatabase, BlockedVacuum,
        SlowDisk, SlowLink, VanishedSilo, FrequentElections, CheckpointBehind, Memory, SessionExpiries, OverdueBackup,
        ExpiringCertificate, NotServing, LogUnavailable, LogNotWritable, Draining, FailingTask, StalledDisk, Behind, MissingServer,
        Damaged, DifferentTree, OtherEnsemble, MovedServer, LowDiskSpace, SlowedClient, TakingTurns, Jobs, UncopiedWrites,
        UnreplacedServer, ChangedZooKeeper, BootstrapAllowed,
    ];

    /// <summary>The section of the manual that says what a finding means, what to check, and what to do.</summary>
    public static string RunbookOf(string cause) => $"docs/operate/alerts.md#{cause}";
}
