using Coordination.Providers.Records;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Coordination.Providers.Storage;

/// <summary>Stores each state of a grain in one znode: a line with a <see cref="StateHeader"/>, and the serializer's
/// bytes.</summary>
/// <remarks>Its awaits return to the grain's scheduler, because the state belongs to the grain.</remarks>
internal sealed class CoordinationGrainStorage : IGrainStorage
{
    private const int MaxNameLength = 256;
    private const byte EndOfHeader = (byte)'\n';

    private readonly CoordinationGrainStorageOptions _options;
    private readonly IActivatorProvider _activators;
    private readonly RecordStore _store;
    private readonly string _states;

    public CoordinationGrainStorage(
        string name, RecordStores stores, IOptionsMonitor<CoordinationGrainStorageOptions> options,
        IOptions<ClusterOptions> cluster, IActivatorProvider activators)
    {
        _options = options.Get(name);
        _activators = activators;
        _store = stores.Open<CoordinationGrainStorageOptions>(name);
        _states = ZnodeLayout.States(_store.Root, cluster.Value.ServiceId, name);
    }

    public async Task ReadStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var record = await _store.ReadAsync(ZnodeLayout.State(_states, grainId, stateName), cancellationToken);
        grainState.State = record is null ? NewState<T>() : Load<T>(record) ?? NewState<T>();
        (grainState.ETag, grainState.RecordExists) = (record?.ETag, record is not null);
    }

    public async Task WriteStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var state = _options.GrainStorageSerializer.Serialize(grainState.State).ToMemory();
        if (state.Length > _options.MaxStateSize)
        {
            throw new OrleansException(
                $"{Describe(stateName, grainId)} has {state.Length} bytes, but {nameof(_options.MaxStateSize)} is "
                + $"{_options.MaxStateSize}, because a state must fit into one znode. Nothing was written. Divide the state among "
                + "several grains or names, or use another storage for it");
        }
        byte[] header = Stored.Serialize(new StateHeader(Cut($"{grainId}"), Cut(stateName)), StoredJson.Default.StateHeader);
        grainState.ETag = await ChangeAsync(
            stateName, grainId, [.. header, EndOfHeader, .. state.Span], grainState.ETag, cancellationToken);
        grainState.RecordExists = true;
    }

    public async Task ClearStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        await ChangeAsync(stateName, grainId, null, grainState.ETag, cancellationToken);
        (grainState.State, grainState.ETag, grainState.RecordExists) = (NewState<T>(), null, false);
    }

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ReadStateAsync(stateName, grainId, grainState, CancellationToken.None);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        WriteStateAsync(stateName, grainId, grainState, CancellationToken.None);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ClearStateAsync(stateName, grainId, grainState, CancellationToken.None);

    private static string Cut(string name) => name.Length <= MaxNameLength ? name : $"{name[..MaxNameLength]}...";

    private static string Describe(string stateName, GrainId grainId) => $"The state '{Cut(stateName)}' of {Cut($"{grainId}")}";

    private T NewState<T>() => _activators.GetActivator<T>().Create();

    private T? Load<T>(Record record)
    {
        int end = record.Data.Span.IndexOf(EndOfHeader);
        if (end < 0)
            throw Stored.Invalid(record.Path, new FormatException("it has no header"));
        Stored.Parse(record.Path, record.Data.Span[..end], StoredJson.Default.StateHeader);
        return _options.GrainStorageSerializer.Deserialize<T>(new BinaryData(record.Data[(end + 1)..]));
    }

    private async Task<string?> ChangeAsync(
        string stateName, GrainId grainId, byte[]? data, string? etag, CancellationToken cancellationToken)
    {
        string path = ZnodeLayout.State(_states, grainId, stateName);
        var result = await _store.ChangeAsync(path, data, etag is "" ? null : etag, cancellationToken);
        return result.IsApplied ? result.ETag : throw new InconsistentStateException(
            $"{Describe(stateName, grainId)} in {path} " + (result.IsUncertain
                ? "is unknown after a lost connection: this change may have been applied, and then replaced by another one"
                : "has changed since this activation read or wrote it"),
            storedEtag: result.ETag ?? "none", currentEtag: etag ?? "none");
    }
}
