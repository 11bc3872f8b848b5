using Orleans;
using Orleans.Concurrency;
using Orleans.Runtime;

// Silos send the full name of this interface with each call, so its namespace does not follow the folder.
namespace Coordination.Grains;

/// <summary>The log grain as the single writer of silos on PostgreSQL; its key is 0. Only silos may call it.</summary>
[Alias("Coordination.LogWriter")]
internal interface ILogWriterGrain : IGrainWithIntegerKey
{
    /// <inheritdoc cref="Server.LogGrain.LogGrainEndpoint.AnswerAsync"/>
    [AlwaysInterleave]
    [Alias("Answer")]
    Task<byte[]?> AnswerAsync([Immutable] byte[] message);

    /// <summary>Returns the silo of the activation.</summary>
    [AlwaysInterleave]
    [Alias("Locate")]
    Task<SiloAddress> LocateAsync();
}
