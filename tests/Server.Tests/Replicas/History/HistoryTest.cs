using System.Text;
using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.History;
using Coordination.Server.Memory;
using Coordination.Server.Tests.Hosting;

namespace Coordination.Server.Tests.Replicas.History;

/// <summary>A silo with a data folder, whose history is read.</summary>
public abstract class HistoryTest : IAsyncLifetime
{
    private protected static readonly Identity[] Super = Caller.Service.Identities;
    private protected static readonly Identity[] Alice = [new("ip", "10.0.0.1"), new("sasl", "alice")];
    private protected static readonly Identity[] Bob = [new("ip", "10.0.0.2"), new("sasl", "bob")];

    private readonly TempFolder _folder = new();

    private protected SiloInProcess Silo { get; private set; } = null!;

    /// <summary>Smaller than most searches, which must succeed nevertheless.</summary>
    private protected LogReadRoom Room { get; } = new(static () => 8 << 20);

    public async ValueTask InitializeAsync() => Silo = await SiloInProcess.StartAsync(_folder.Path);

    public async ValueTask DisposeAsync()
    {
        await Silo.DisposeAsync();
        _folder.Dispose();
    }

    private protected static string TextOf(PastChange change) =>
        $"{change.Operation} {change.Path}: {TextOf(change.Before)} -> {TextOf(change.After)}";

    private protected async Task WriteAsync(Identity[] client, params WriteOperation[] operations)
    {
        foreach (var operation in operations)
            Assert.Equal(ErrorCode.Ok, (await Silo.Writer.WriteAsync(new Caller(0, 0, client), operation)).Error);
    }

    private protected async Task<HistoryPage> ReadAsync(HistoryQuery query, HistoryLimits? limits = null)
    {
        using var history = new ChangeHistory(Silo.Log, Silo.Replica, Room, limits ?? new HistoryLimits());
        return await history.ReadAsync(query, default);
    }

    private protected async Task<IEnumerable<string>> ReadTextAsync(string path, Identity[] reader) =>
        (await ReadAsync(new HistoryQuery(path, reader) { IsRecursive = true })).Changes.Select(TextOf);

    private protected async Task CheckpointAsync()
    {
        using var limit = new CancellationTokenSource(Wait.Timeout);
        // One call is limited in time, and may not see the last row yet.
        while ((await Silo.Checkpoint.ReadStateAsync(limit.Token)).Zxid < Silo.Replica.LastZxid)
        {
            limit.Token.ThrowIfCancellationRequested();
            await Silo.Checkpointer.FinishAsync(limit.Token);
        }
    }

    /// <summary>Starts the silo again from a checkpoint that contains the whole log.</summary>
    private protected async Task RestartAsync()
    {
        await CheckpointAsync();
        await Silo.DisposeAsync();
        await InitializeAsync();
    }

    /// <summary>Trims all rows that the log has now.</summary>
    private protected async Task TrimAsync()
    {
        await WriteAsync(Super, Writes.Take("counter", 1));
        long last = (await Silo.Log.ReadTailAsync(default)).Position;
        while (await Silo.Log.TrimAsync(last, default))
            continue;
    }

    private static string TextOf(PastData data) => data.Status != PastDataStatus.Known ? data.Status.ToString()
        : data.Bytes is null ? "null" : Encoding.UTF8.GetString(data.Bytes);
}
