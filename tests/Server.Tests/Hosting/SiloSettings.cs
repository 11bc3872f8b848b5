using Coordination.Grains.Connections;
using Coordination.Grains.Setup;
using Coordination.Server.Checkpoints;
using Coordination.Server.Writing;
using Coordination.Storage;
using Orleans.Storage;

namespace Coordination.Server.Tests.Hosting;

/// <summary>The settings of a test's silo.</summary>
internal sealed record SiloSettings
{
    public TimeProvider Time { get; init; } = TimeProvider.System;

    public TimeSpan TickTime { get; init; } = TimeSpan.FromSeconds(2);

    public TimeSpan MinTimeout { get; init; } = TimeSpan.FromSeconds(4);

    public TimeSpan MaxTimeout { get; init; } = TimeSpan.FromSeconds(40);

    /// <summary>Wraps the log, for example in a <see cref="Logs.FaultyLog"/>.</summary>
    public Func<ILog, ILog> WrapLog { get; init; } = log => log;

    public IWriteAudit? Audit { get; init; }

    public IConnectionServer? Connections { get; init; }

    public long ConnectionMemory { get; init; } = 1 << 30;

    /// <summary>Where grains keep their subscribers; null for nowhere.</summary>
    public IGrainStorage? Storage { get; init; }

    public GrainOptions Grains { get; init; } = new() { IsLogGrainEnabled = true };

    /// <summary>The key that it shares with other silos; null for that of its folder.</summary>
    public byte[]? TicketKey { get; init; }

    /// <summary>Whether it takes over the sessions of its previous incarnation at the start.</summary>
    public bool AdoptsSessions { get; init; } = true;

    /// <summary>Whether sessions expire without calls of the test.</summary>
    public bool ExpiresSessions { get; init; }

    /// <summary>When the checkpoint advances; null for never.</summary>
    public CheckpointOptions? CheckpointOptions { get; init; }
}
