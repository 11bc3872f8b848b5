using Orleans;
using Orleans.Runtime;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Coordination.Hosting.Clustering;

/// <summary>The default storage for the state of grains, one znode each.</summary>
internal sealed class ZnodeGrainStorage(OrleansZnodes znodes, IGrainStorageSerializer serializer, IActivatorProvider activators)
    : IGrainStorage
{
    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var row = await znodes.ReadAsync(PathOf(stateName, grainId));
        grainState.State = row is null
            ? activators.GetActivator<T>().Create()
            : serializer.Deserialize<T>(new BinaryData(row.Data));
        (grainState.ETag, grainState.RecordExists) = (row?.ETag, row is not null);
    }

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        byte[] data = serializer.Serialize(grainState.State).ToArray();
        grainState.ETag = await znodes.WriteAsync(PathOf(stateName, grainId), data, grainState.ETag)
            ?? throw Changed(stateName, grainId);
        grainState.RecordExists = true;
    }

    public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        string path = PathOf(stateName, grainId);
        if (grainState.ETag is { } etag ? !await znodes.DeleteAsync(path, etag) : await znodes.ReadAsync(path) is not null)
            throw Changed(stateName, grainId);
        (grainState.State, grainState.ETag, grainState.RecordExists) = (activators.GetActivator<T>().Create(), null, false);
    }

    private static string PathOf(string stateName, GrainId grain) =>
        $"state/{OrleansZnodes.NameOf($"{stateName.Length}:{stateName}{grain}")}";

    private static InconsistentStateException Changed(string stateName, GrainId grain) =>
        new($"another activation has changed the state {stateName} of {grain}");
}
