using System.Collections.Concurrent;
using Coordination.Server.Cluster;
using Coordination.Storage;

namespace Coordination.Server.Tests.Replicas.Cluster;

/// <summary>A table of silos in memory, with heartbeats that the test controls.</summary>
internal sealed class TestSiloTable(Guid self) : ISiloTable
{
    private static readonly SiloTimes s_times = new(Lease: 10_000, SyncLimit: 0, MaxLogSilence: 0);

    private readonly ConcurrentDictionary<Guid, long> _heartbeats = new([KeyValuePair.Create(self, 0L)]);
    private int _beats;

    /// <summary>How many heartbeats the tested silo has sent.</summary>
    public int Beats => Volatile.Read(ref _beats);

    public void Enter(Guid silo) => _heartbeats[silo] = 0;

    public void Beat(Guid silo) => _heartbeats[silo]++;

    public bool IsEntered(Guid silo) => _heartbeats.ContainsKey(silo);

    public Task<int> RegisterAsync(SiloEntry entry, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<bool> SendHeartbeatAsync(Guid identity, CancellationToken cancellationToken)
    {
        Beat(identity);
        Interlocked.Increment(ref _beats);
        return Task.FromResult(true);
    }

    public Task<IReadOnlyList<SiloRecord>> ReadAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<SiloRecord>>([.. _heartbeats.Select(RecordOf)]);

    public Task LeaveAsync(Guid identity, CancellationToken cancellationToken)
    {
        _heartbeats.TryRemove(identity, out _);
        return Task.CompletedTask;
    }

    public Task<bool> RemoveAsync(SiloRecord silo, CancellationToken cancellationToken) =>
        Task.FromResult(_heartbeats.TryRemove(KeyValuePair.Create(silo.Identity, silo.Heartbeat)));

    private static SiloRecord RecordOf(KeyValuePair<Guid, long> silo, int place) => new(
        new SiloEntry(silo.Key, $"silo{place}:2181", SiloRole.Participant, 1)
        {
            Times = s_times,
            Options = SiloVersionCheck.Mark,
        },
        place + 1, place, silo.Value);
}
