using Coordination.Server.Cluster;
using Coordination.Server.LogGrain;
using Coordination.Storage;
using Orleans;
using Orleans.Runtime;
using Orleans.Runtime.Placement;

namespace Coordination.Grains.LogAccess;

/// <summary>Calls the log grain and the sequencer grain for a silo on PostgreSQL, during one run of Orleans.</summary>
internal sealed class TermGrains(
    IGrainFactory grains, ILocalSiloDetails local, IClusterManifestProvider manifest, ClusterView cluster)
{
    // Creating a reference costs a tenth of a call.
    private readonly ILogWriterGrain _log = grains.GetGrain<ILogWriterGrain>(0);
    private volatile bool _isAnswered;

    /// <inheritdoc cref="GrainCall"/>
    public async Task<byte[]?> CallLogGrainAsync(byte[] message)
    {
        // Orleans knows no roles, and prefers the silo with the least load, which is often an observer. The hint places a new
        // activation here, and moves one from an observer. It ends with this method.
        if (!_isAnswered && cluster.Role == SiloRole.Participant)
            RequestContext.Set(IPlacementDirector.PlacementHintKey, local.SiloAddress);
        byte[]? reply = null;
        try
        {
            reply = await _log.AnswerAsync(message);
            return reply;
        }
        finally
        {
            _isAnswered = reply is not null;
        }
    }

    /// <inheritdoc cref="SequencerSearch"/>
    public async Task<GrainCall?> LocateSequencerAsync()
    {
        var writer = await _log.LocateAsync();
        // Until this silo has the writer's manifest, Orleans would log the failed placement as an error.
        if (!manifest.Current.Silos.ContainsKey(writer))
            return null;
        return grains.GetGrain<IWriteSequencerGrain>(writer.ToParsableString()).OrderAsync;
    }
}
