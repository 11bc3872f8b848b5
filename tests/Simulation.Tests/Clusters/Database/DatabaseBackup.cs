using Coordination.Storage;
using Coordination.Testing.States;

namespace Coordination.Simulation.Tests.Clusters.Database;

/// <summary>A copy of the database's contents.</summary>
internal sealed record DatabaseBackup(
    IReadOnlyList<LogRow> Rows, LogTail LastTrimmed, CheckpointRows Checkpoint, IReadOnlyList<SiloRecord> Silos);
