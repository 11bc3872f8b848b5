using Coordination.Grains.Connections;
using Coordination.Grains.Messages;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Placement;
using Orleans.Runtime;

namespace Coordination.Grains;

/// <inheritdoc cref="IConnectionGrain"/>
/// <remarks>Placed on the silo that receives the first call of the client. The gateway there serves it like any other
/// connection.</remarks>
[PreferLocalPlacement, CollectionAgeLimit(Minutes = 2)]
internal sealed class ConnectionGrain(IConnectionServer server, IHostApplicationLifetime lifetime) : Grain, IConnectionGrain
{
    private const int MaxSilentTicks = 5;

    private static readonly TimeSpan _tick = TimeSpan.FromSeconds(5);

    private ConnectionPipe? _pipe;
    private int _silentTicks;

    public Task<ConnectionChunk> SendAsync(ConnectionChunk chunk)
    {
        if (_pipe is null && chunk.Number == 1)
            Open();
        return RespondAsync(_pipe?.SendAsync(chunk));
    }

    public Task<ConnectionChunk> ReceiveAsync(long number) => number == 0 ? ProbeAsync() : RespondAsync(_pipe?.ReceiveAsync(number));

    public async Task CloseAsync()
    {
        if (_pipe is not null)
            await _pipe.CloseAsync();
        DeactivateOnIdle();
    }

    /// <summary>Discards what the client has not received.</summary>
    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        _pipe?.Abort();
        return Task.CompletedTask;
    }

    // A client attaches its session at the first silo that answers this call. A stopping silo would leave that attachment
    // unanswered, and so use up a part of the session's timeout. After an exception, every client probes another grain at once.
    private Task<ConnectionChunk> ProbeAsync() => lifetime.ApplicationStopping.IsCancellationRequested
        ? throw new ZnodeException(ErrorCode.ConnectionLoss, "connection", "the silo is stopping")
        : Task.FromResult(ConnectionChunk.Nothing);

    private void Open()
    {
        _pipe = server.Open(this.GetPrimaryKey());
        this.RegisterGrainTimer(CheckClientAsync, new GrainTimerCreationOptions(_tick, _tick) { Interleave = true });
    }

    private Task<ConnectionChunk> RespondAsync(Task<ConnectionChunk>? chunk)
    {
        _silentTicks = 0;
        if (chunk is { IsCompletedSuccessfully: true, Result.IsLast: false })
            return chunk;
        return RespondLaterAsync(chunk);
    }

    private async Task<ConnectionChunk> RespondLaterAsync(Task<ConnectionChunk>? later)
    {
        // The silo of the connection has stopped, and the client's further calls follow. Each would need another activation, and
        // Orleans warns after two. The last call closes the grain.
        if (later is null)
            return ConnectionChunk.Gone;
        var chunk = await later;
        if (chunk.IsLast)
            DeactivateOnIdle();
        return chunk;
    }

    private Task CheckClientAsync()
    {
        _pipe!.CompleteLongWait();
        if (++_silentTicks < MaxSilentTicks)
            return Task.CompletedTask;
        _pipe.Abort();
        DeactivateOnIdle();
        return Task.CompletedTask;
    }
}
