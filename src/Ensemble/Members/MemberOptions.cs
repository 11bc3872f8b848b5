using Coordination.Consensus;
using Coordination.Engine.Log;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Switching;
using Coordination.Storage;

namespace Coordination.Ensemble.Members;

/// <summary>The settings of a member. Whole numbers for times are ticks.</summary>
internal sealed record MemberOptions
{
    public const int TicksPerElection = 40;

    /// <summary>The servers of a new ensemble, or those to ask for an existing one. They include this server.</summary>
    public required IReadOnlyList<EnsembleServer> Servers { get; init; }

    /// <summary>The address that the silo advertises to clients.</summary>
    public required string ClientAddress { get; init; }

    /// <summary>The host at which clients probably reach this machine; null if it is not known.</summary>
    public string? AssumedHost { get; init; }

    /// <summary>Determines all random numbers. It must differ at each start.</summary>
    public required long Seed { get; init; }

    /// <summary>Provides the times in rows, and measures flushes and elections.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Whether the server has data of ZooKeeper, so that it must not be part of an empty new ensemble.</summary>
    public bool AwaitsImport { get; init; }

    /// <summary>Set if the folder has the import that a switch in place has chosen. A majority then suffices to
    /// bootstrap.</summary>
    public SwitchOrigin? Origin { get; init; }

    /// <summary>Why a server that should replace ZooKeeper cannot count for the switch; otherwise null.</summary>
    public string? JoinsOnlyBecause { get; init; }

    /// <summary>A new ensemble begins after this epoch.</summary>
    public int LastEpoch { get; init; }

    /// <summary>The highest format level that this server permits. A new ensemble begins at it.</summary>
    public int FormatLevel { get; init; } = LogFormat.EnsembleLevel;

    /// <summary>The counter of a zxid at which the leader ends its epoch.</summary>
    public uint MaxCounter { get; init; } = 0xF000_0000;

    /// <summary>The size of the committed rows that are kept in memory.</summary>
    public long MaxCachedBytes { get; init; } = 4 << 20;

    public SafetyRules Rules { get; init; } = new();

    public StoreRules StoreRules { get; init; } = new();

    /// <summary>An election starts after one to two of these without a leader.</summary>
    public int ElectionTimeout { get; init; } = TicksPerElection;

    public TimeSpan TickLength { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>A disk is stalled if a flush takes longer.</summary>
    public TimeSpan DiskTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The first tick of a flush can come at once.</summary>
    public int DiskTimeoutTicks => (int)Math.Ceiling(DiskTimeout / TickLength) + 1;

    /// <summary>A voter takes the leadership from a server with a lower one.</summary>
    public int Priority { get; init; }

    /// <summary>How long a voter must be able to lead before its priority counts.</summary>
    public int PriorityDelay => ElectionTimeout * 25;

    /// <summary>Whether the silo serves clients that write. It must not block.</summary>
    public Func<bool> IsServing { get; init; } = static () => false;

    public int HeartbeatInterval => ElectionTimeout / 4;

    /// <summary>After this time without a message, a leader or a member counts as unreachable.</summary>
    public int ContactTimeout => ElectionTimeout * 2;

    /// <summary>After this time without a leader, requests fail. <see cref="RaftDriver"/> extends it for a slow disk.</summary>
    public int LeaderTimeout => ElectionTimeout * 5 / 2;

    /// <summary>After this time, a request fails although there may be a leader. It is extended, too.</summary>
    public int RequestTimeout => ElectionTimeout * 5;

    /// <summary>After this time, a leader whose silo takes no forwarded requests hands over.</summary>
    public int WriterTimeout => ElectionTimeout * 25;

    /// <summary>How long a silo can hold its turn without appending.</summary>
    public int MaxTurn => ElectionTimeout / 4;

    public int MaxTurnWait => ElectionTimeout * 5 / 8;

    public int ProbeInterval => ElectionTimeout / 2;

    /// <summary>The ids of the participants, which all servers of a new ensemble must agree on.</summary>
    public string Participants =>
        string.Join(
            ", ", Servers.Where(static server => server.Role == SiloRole.Participant).Select(static server => server.Id).Order());
}
