using Coordination.Simulation.Tests.Clusters.Clients;
using Coordination.Simulation.Tests.Clusters.Scheduling;
using Coordination.Simulation.Tests.Clusters.Silos;

namespace Coordination.Simulation.Tests.Clusters.Connecting;

/// <summary>A connection between a client and a silo. Messages arrive with a delay and in order; a break can lose the last
/// ones.</summary>
internal sealed class Connection
{
    private readonly World _world;
    private readonly SimulatedProcess _siloProcess;
    private readonly Direction _toSilo = new();
    private readonly Direction _toClient = new();

    public Connection(World world, SimulatedClient client, SimulatedSilo silo)
    {
        _world = world;
        Client = client;
        Silo = silo;
        _siloProcess = silo.Process;
    }

    public SimulatedClient Client { get; }

    public SimulatedSilo Silo { get; }

    /// <summary>The silo's end of the connection; null until the silo has accepted it.</summary>
    public ServedConnection? ServerEnd { get; set; }

    /// <summary>Connects to the silo, or fails if it is not listening.</summary>
    public void Open()
    {
        if (_siloProcess.IsDead || !Silo.IsListening)
            BreakToClient(Latency());
        else
            Silo.Accept(this);
    }

    public void SendToSilo(object message) => Send(_toSilo, _siloProcess, () => ServerEnd?.Receive(message));

    public void SendToClient(object message) => Send(_toClient, Client.Process, () => Client.Receive(this, message));

    /// <summary>Closes the client's end. The silo is notified after all messages.</summary>
    public void CloseByClient() => Send(_toSilo, _siloProcess, () => ServerEnd?.OnDisconnected());

    /// <summary>Closes the silo's end.</summary>
    public void CloseBySilo() => Send(_toClient, Client.Process, () => Client.OnDisconnected(this));

    /// <summary>Breaks the connection in the network. Some messages in flight are lost, and each side detects the break
    /// later.</summary>
    public void Break()
    {
        var simulator = _world.Simulator;
        Cut(_toSilo);
        Cut(_toClient);
        BreakToClient(simulator.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)));
        simulator.Schedule(
            simulator.Between(TimeSpan.Zero, TimeSpan.FromSeconds(3)), _siloProcess, () => ServerEnd?.OnDisconnected());
    }

    /// <summary>Handles the end of the silo's process. The client is notified only if the silo's machine survives.</summary>
    public void SiloDied(bool isNotified)
    {
        Cut(_toClient);
        if (isNotified)
            BreakToClient(Latency());
    }

    private void BreakToClient(TimeSpan delay) =>
        _world.Simulator.Schedule(delay, Client.Process, () => Client.OnDisconnected(this));

    private void Cut(Direction direction) =>
        direction.Last = Math.Min(direction.Last, _world.Simulator.Random.NextInt64(direction.Arrived, direction.Sent + 1));

    private void Send(Direction direction, SimulatedProcess to, Action arrive)
    {
        var simulator = _world.Simulator;
        long number = ++direction.Sent;
        var arrival = simulator.Now + Latency();
        if (arrival < direction.LastArrival)
            arrival = direction.LastArrival;
        direction.LastArrival = arrival;
        simulator.Schedule(arrival - simulator.Now, to, () =>
        {
            direction.Arrived = number;
            if (number <= direction.Last)
                arrive();
        });
    }

    private TimeSpan Latency() => _world.Simulator.Between(_world.Shape.NetworkLatency / 10, _world.Shape.NetworkLatency);

    private sealed class Direction
    {
        public long Sent { get; set; }

        public long Arrived { get; set; }

        public long Last { get; set; } = long.MaxValue;

        public TimeSpan LastArrival { get; set; }
    }
}
