using Coordination.Consensus;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Disk;
using Coordination.Ensemble.Health;
using Coordination.Ensemble.Servers;
using Coordination.Storage;
using Coordination.Storage.Disks;

namespace Coordination.Ensemble.Store;

/// <summary>The data of a member, for one run of its silo. The member continues when the silo ends.</summary>
internal sealed class EnsembleStore(
    MemberGate gate, MemberFolder folder, FolderFiles files, Administration administration, TimeSpan electionTimeout)
    : IDataStore
{
    public string Description => files.Folder.Path;

    public ILog Log { get; } = new ReplicatedLog(gate, folder, files, electionTimeout);

    public ICheckpoint Checkpoint { get; } = new MemberCheckpoint(gate, folder, files);

    public ILogNotices Notices => gate.Notices;

    public ISiloTable Silos { get; } = new ReplicatedSiloTable(gate);

    public Administration Administration => administration;

    public ReadOnlyMemory<byte> TicketKey => files.Folder.TicketKey;

    /// <summary>The committed servers and silos.</summary>
    public EnsembleState State => gate.Read(static member => member.Log.CommittedState!);

    /// <summary>The id of the elected leader; null if this server has no contact to one.</summary>
    public int? LeaderId => gate.Read(static member => member.Leader == MemberId.None ? (int?)null : member.Leader.Server);

    public MemberStatus Status => gate.Read(static member => member.ReadStatus());

    public ScreenReport ReadScreenReport() => gate.Read(static member => member.Screen.Report());

    public bool IsInSyncWith(EnsembleServer server) => gate.Read(member => member.IsInSyncWith(server.Member));

    public void MeasureRoundTrips() => gate.Post(static member => member.Health.MeasureRoundTrips());

    /// <inheritdoc cref="RoundTrips.Take"/>
    public Dictionary<int, TimeSpan> TakeRoundTrips() => gate.Read(static member => member.Health.RoundTrips.Take());

    /// <inheritdoc cref="MemberGate.IsSiloServing"/>
    public void ReportServing(Func<bool>? isServing) => gate.IsSiloServing = isServing;

    public ValueTask<StoreStatistics> MeasureAsync(CancellationToken cancellationToken) =>
        files.Folder.MeasureAsync(cancellationToken);

    public IEnumerable<string> ListFiles() => files.Folder.ListFiles();

    public DiskSpace? MeasureDisk() => files.Folder.MeasureDisk();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
