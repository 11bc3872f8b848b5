using Coordination.Server.LogGrain;
using Coordination.Simulation.Tests.Clusters.Faults;
using Coordination.Simulation.Tests.Clusters.Silos;

namespace Coordination.Simulation.Tests.Clusters.Database;

/// <summary>Orleans' part of the log grain and the sequencer grain: it places activations, and loses, repeats and reorders calls.
/// </summary>
internal sealed class SimulatedLogGrain(World world)
{
    private const double DisturbedShare = 0.1;

    private static readonly TimeSpan _maxDetectionTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _maxStray = TimeSpan.FromSeconds(8);

    private SimulatedSilo? _host;
    // A second activation, which the silos with an even index call.
    private SimulatedSilo? _duplicate;
    private bool _isHostLost;

    /// <summary>The number of calls that have reached a sequencer grain.</summary>
    public int SequencerCalls { get; private set; }

    /// <summary>Whether the other silos can find the sequencer grain of the writer.</summary>
    public bool HasSequencer { get; set; } = true;

    // Each delivery has its own array, as after a network, because the receiver decrypts it in place.
    public Task<byte[]?> CallAsync(SimulatedSilo caller, byte[] message) =>
        CallAsync(caller, Find(caller), host => host.Endpoint!.AnswerAsync([.. message]));

    public Task<GrainCall?> LocateSequencerAsync(SimulatedSilo caller) =>
        CallAsync(caller, Find(caller), host => Task.FromResult(HasSequencer ? SequencerOf(host, caller) : null));

    public void Move()
    {
        Deactivate(_host);
        _host = null;
    }

    public void Duplicate(SimulatedSilo? silo, TimeSpan length)
    {
        if (_duplicate is not null || silo is not { IsListening: true } || silo.Endpoint is null)
            return;
        (_duplicate = silo).Endpoint.Activate();
        world.Simulator.Schedule(length, null, () =>
        {
            Deactivate(_duplicate);
            _duplicate = null;
        });
    }

    private static void Deactivate(SimulatedSilo? silo) => silo?.Endpoint!.Deactivate();

    // The sequencer stays on its silo, also when the log grain moves.
    private GrainCall SequencerOf(SimulatedSilo host, SimulatedSilo caller) => message =>
        CallAsync(caller, host.Process.IsDead ? null : host, _ =>
        {
            SequencerCalls++;
            return Task.FromResult(host.Sequencer!.Answer([.. message]));
        });

    private Task<T> CallAsync<T>(SimulatedSilo caller, SimulatedSilo? host, Func<SimulatedSilo, Task<T>> answer)
    {
        var reply = new TaskCompletionSource<T>();
        if (host is null || IsBlocked(caller, host))
        {
            // Otherwise the caller's timeout ends the call.
            if (world.Simulator.Happens(0.5))
                caller.Process.Schedule(Latency(), () => reply.SetException(new IOException("the connection is refused")));
            return reply.Task;
        }
        Send(caller, host, () => _ = AnswerAsync());
        return reply.Task;

        async Task AnswerAsync()
        {
            var response = await answer(host);
            if (!IsBlocked(caller, host))
                Send(host, caller, () => reply.TrySetResult(response));
        }
    }

    private SimulatedSilo? Find(SimulatedSilo caller)
    {
        if (_duplicate is not null && caller.Index % 2 == 0)
            return _duplicate;
        if (_host is null && world.PickSilo() is { IsListening: true, Endpoint: { } endpoint } chosen)
        {
            endpoint.Activate();
            (_host, _isHostLost) = (chosen, false);
        }
        if (_host is { Process.IsDead: true } lost && !_isHostLost)
        {
            _isHostLost = true;
            world.Simulator.Schedule(
                world.Simulator.Between(TimeSpan.Zero, _maxDetectionTime), null, () => _host = _host == lost ? null : _host);
        }
        return _host is { Process.IsDead: false } ? _host : null;
    }

    private void Send(SimulatedSilo from, SimulatedSilo to, Action receive)
    {
        bool isDisturbed = Has(FaultKind.DisturbGrainCalls, from, to);
        if (!(isDisturbed && world.Simulator.Happens(DisturbedShare)))
            to.Process.Schedule(Latency(), receive);
        // A copy, or a message that is very late.
        if (isDisturbed && world.Simulator.Happens(DisturbedShare))
            to.Process.Schedule(world.Simulator.Between(TimeSpan.Zero, _maxStray), receive);
    }

    private bool IsBlocked(SimulatedSilo one, SimulatedSilo other) => one != other && Has(FaultKind.BlockSiloPort, one, other);

    private bool Has(FaultKind kind, SimulatedSilo one, SimulatedSilo other) =>
        world.Network.Has(kind, one.Index) || world.Network.Has(kind, other.Index);

    private TimeSpan Latency() => world.Simulator.Between(TimeSpan.Zero, world.Shape.NetworkLatency);
}
