namespace Coordination.Ensemble.Switching;

/// <summary>How far one ZooKeeper folder is in the switch in place. It is stored in that folder, and sent to other silos.</summary>
/// <param name="Voters">The ids of ZooKeeper's voters, as in <see cref="Members.MemberOptions.Participants"/>.</param>
internal sealed record SwitchState(SwitchStage Stage, string Voters)
{
    /// <summary>A random number for this locking of the folder. A folder that was unlocked gets another one. It is 0 if the
    /// folder is not locked.</summary>
    public long Lock { get; init; }

    /// <summary>The last zxid that loads from the folder. It was read after the locking, so it never changes.</summary>
    public long Zxid { get; init; }

    /// <summary>ZooKeeper's <c>currentEpoch</c> in the folder.</summary>
    public long Epoch { get; init; }

    /// <summary>The more recent folder for which this one counts. Invariant: once set, it never changes.</summary>
    public SwitchPromise? Promise { get; init; }

    /// <summary>The import from which the silos serve; null while it is unknown, and if it was made by hand.</summary>
    public SwitchOrigin? Origin { get; init; }

    /// <summary>True until this silo accepts its first client, or learns that another one has. A stored state without this
    /// property counts as served.</summary>
    public bool AwaitsService { get; init; }
}

/// <summary>The locked folder of a server.</summary>
internal sealed record SwitchPromise(int Server, long Lock);

/// <summary>The import with which silos have replaced ZooKeeper.</summary>
/// <param name="Zxid">ZooKeeper's last zxid in it.</param>
/// <param name="Epoch">The highest <c>currentEpoch</c> of the folders that have counted for it.</param>
/// <param name="ExtraSessionMilliseconds">See <see cref="SwitchRules.ExtraSessionTime"/>.</param>
internal sealed record SwitchOrigin(long Zxid, long Epoch, long ExtraSessionMilliseconds);

/// <summary>The numbers are a stored format, and part of the protocol.</summary>
internal enum SwitchStage
{
    /// <summary>ZooKeeper may start on the folder again.</summary>
    Waiting = 0,
    Locked = 1,
    Promised = 2,

    /// <summary>A majority counts for this folder. Its import may be incomplete, and no ensemble has begun with it.</summary>
    Importing = 3,

    /// <summary>The import is complete, and an ensemble may have begun with it.</summary>
    Imported = 4,

    /// <summary>The silos have a service, which may have accepted writes.</summary>
    Used = 5,
}

/// <summary>What the silo's own data folder contains.</summary>
internal enum SiloData
{
    None,

    /// <summary>An import or a restore, which belongs to no ensemble yet.</summary>
    Imported,
    Member,
}

/// <summary>What a silo with <c>--replace-zookeeper</c> does at its start.</summary>
internal enum SwitchStart
{
    /// <summary>It runs a <see cref="SwitchMember"/>, or continues its import.</summary>
    TakePart,

    /// <summary>It bootstraps the ensemble with its import, as soon as a majority responds.</summary>
    Bootstrap,

    /// <summary>It starts as an ordinary server, which never begins an empty tree.</summary>
    Join,

    /// <summary>Its ZooKeeper folder does not count. It runs a <see cref="SwitchMember"/> only to learn the import of the other
    /// silos, and then continues as with <see cref="Join"/>.</summary>
    JoinUnlocked,

    /// <summary>It does not start, because its data folder has an import that may be outdated.</summary>
    Reject,
}
