using Coordination.Engine.Log;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Switching;
using Coordination.Ensemble.Transport;

namespace Coordination.Ensemble;

/// <summary>The settings of a server of an ensemble.</summary>
/// <param name="Servers">The servers of a new ensemble, or those to ask for an existing one. They include this server.</param>
internal sealed record EnsembleOptions(EnsembleServer Self, IReadOnlyList<EnsembleServer> Servers)
{
    /// <summary>The name that all servers must have.</summary>
    public string Cluster { get; init; } = "";

    /// <summary>The address that the silo advertises to clients.</summary>
    public string ClientAddress { get; init; } = "";

    /// <inheritdoc cref="Members.MemberOptions.AssumedHost"/>
    public string? AssumedHost { get; init; }

    /// <summary>An election starts after one to two of these without a leader.</summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(400);

    /// <inheritdoc cref="Members.MemberOptions.DiskTimeout"/>
    public TimeSpan DiskTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <inheritdoc cref="Members.MemberOptions.Priority"/>
    public int Priority { get; init; }

    /// <summary>Null for connections without encryption, which never leave the machine.</summary>
    public PeerTls? Tls { get; init; }

    /// <inheritdoc cref="Members.MemberOptions.AwaitsImport"/>
    public bool AwaitsImport { get; init; }

    /// <inheritdoc cref="Members.MemberOptions.Origin"/>
    public SwitchOrigin? Origin { get; init; }

    /// <inheritdoc cref="Members.MemberOptions.JoinsOnlyBecause"/>
    public string? JoinsOnlyBecause { get; init; }

    /// <inheritdoc cref="Members.MemberOptions.LastEpoch"/>
    public int LastEpoch { get; init; }

    /// <inheritdoc cref="Members.MemberOptions.FormatLevel"/>
    public int FormatLevel { get; init; } = LogFormat.EnsembleLevel;

    /// <inheritdoc cref="Repairing.RepairOptions.NoFounding"/>
    public bool NoFounding { get; init; }

    /// <inheritdoc cref="Repairing.RepairOptions.NoEmptyFounding"/>
    public bool NoEmptyFounding { get; init; }

    /// <inheritdoc cref="Repairing.RepairOptions.AutoReplace"/>
    public bool AutoReplace { get; init; }

    /// <inheritdoc cref="Repairing.RepairOptions.IgnoresSuccessor"/>
    public bool IgnoresSuccessor { get; init; }

    /// <summary>How many megabytes of the folder are verified per second at most; 0 for none.</summary>
    public int VerifyRate { get; init; }
}
