using Coordination.Grains.LogAccess;
using Coordination.Server.LogGrain;
using Orleans;

namespace Coordination.Grains;

/// <inheritdoc cref="IWriteSequencerGrain"/>
/// <remarks>It passes the requests to the <see cref="WriteSequencer"/> of the term, which validates them and issues their zxids and
/// suffixes. The activation has no state. Without <c>--forward-writes</c>, there is no endpoint.</remarks>
[GrainType(TypeName)]
[NamedSiloPlacement]
[CollectionAgeLimit(Minutes = 2)]
internal sealed class WriteSequencerGrain(SequencerEndpoint? endpoint = null) : Grain, IWriteSequencerGrain
{
    public const string TypeName = "writesequencer";

    public Task<byte[]?> OrderAsync(byte[] message) => Task.FromResult(endpoint?.Answer(message));

    public Task KeepAliveAsync() => Task.CompletedTask;
}
