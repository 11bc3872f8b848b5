using Orleans;
using Orleans.Concurrency;

namespace Coordination.Grains.LogAccess;

/// <summary>The sequencer of the writes of silos on PostgreSQL. Its key is the address of the writer's silo, on which it runs. Only
/// silos may call it.</summary>
[Alias("Coordination.WriteSequencer")]
internal interface IWriteSequencerGrain : IGrainWithStringKey
{
    /// <inheritdoc cref="Server.LogGrain.SequencerEndpoint.Answer"/>
    [AlwaysInterleave]
    [Alias("Order")]
    Task<byte[]?> OrderAsync([Immutable] byte[] message);

    /// <summary>Activates the grain, or delays its collection.</summary>
    [AlwaysInterleave]
    [Alias("KeepAlive")]
    Task KeepAliveAsync();
}
