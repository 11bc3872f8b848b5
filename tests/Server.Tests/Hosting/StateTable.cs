using System.Collections.Concurrent;
using Coordination.Grains.Subscriptions;
using Orleans;
using Orleans.Runtime;
using Orleans.Storage;

namespace Coordination.Server.Tests.Hosting;

/// <summary>Grain state that outlives the silos of a test, counts its use, and can fail.</summary>
internal sealed class StateTable : IGrainStorage
{
    private int _reads;
    private int _writes;

    public ConcurrentDictionary<GrainId, (byte[] Bytes, string ETag)> Rows { get; } = new();

    public int Reads => Volatile.Read(ref _reads);

    public int Writes => Volatile.Read(ref _writes);

    public bool IsUnavailable { get; set; }

    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        await RespondAsync();
        Interlocked.Increment(ref _reads);
        if (grainState.RecordExists = Rows.TryGetValue(grainId, out var row))
            (grainState.State, grainState.ETag) = ((T)(object)new SealedState { Bytes = row.Bytes }, row.ETag);
    }

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        await CheckAsync(grainId, grainState.ETag);
        Rows[grainId] = (((SealedState)(object)grainState.State!).Bytes, grainState.ETag = $"{Guid.NewGuid()}");
    }

    public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        await CheckAsync(grainId, grainState.ETag);
        Rows.TryRemove(grainId, out _);
    }

    private async Task CheckAsync(GrainId id, string? etag)
    {
        await RespondAsync();
        Interlocked.Increment(ref _writes);
        if (Rows.GetValueOrDefault(id).ETag != etag)
            throw new InconsistentStateException("the row has changed");
    }

    private async Task RespondAsync()
    {
        await Task.Yield();
        if (IsUnavailable)
            throw new IOException("the storage is unavailable");
    }
}
