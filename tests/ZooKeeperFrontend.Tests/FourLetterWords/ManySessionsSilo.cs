using System.Globalization;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.FourLetterWords;

/// <summary>A silo with thousands of sessions, some of them connected, and a hundred thousand ephemerals.</summary>
public sealed class ManySessionsSilo : RunningSilo
{
    /// <summary>The number of sessions with one ephemeral.</summary>
    public const int Owners = 5000;

    /// <summary>The number of these sessions that are connected.</summary>
    public const int Connected = 500;

    /// <summary>The number of ephemerals of one additional session.</summary>
    public const int OwnedByOne = 100_000;

    // The clients send no pings.
    private const int SessionTimeout = 600_000;
    private const int AtOnce = 100;
    private const int InAMulti = 5000;

    private readonly List<WireConnection> _connections = [];

    public ManySessionsSilo()
        : this(FreePort.Take())
    {
    }

    private ManySessionsSilo(int httpPort)
        : base(new SiloOptions
        {
            Arguments =
            [
                "--four-letter-words", "*", "--max-session-timeout", $"{SessionTimeout}",
                "--http-port", httpPort.ToString(CultureInfo.InvariantCulture),
            ],
        }) =>
        Http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort}"), Timeout = Soon };

    public HttpClient Http { get; }

    protected override async Task StartAsync()
    {
        if (SiloExecutable.StandIn is not null)
            return;
        await base.StartAsync();
        for (int first = 0; first < Owners; first += AtOnce)
            await Task.WhenAll(Enumerable.Range(first, AtOnce).Select(OwnOneAsync));
        var owner = await ConnectWireAsync(SessionTimeout);
        _connections.Add(owner);
        for (int first = 0; first < OwnedByOne; first += InAMulti)
        {
            string[] paths = [.. Enumerable.Range(first, InAMulti).Select(static i => $"/many-{i:d6}")];
            await owner.SendAsync(Frames.Multi(1, paths, MultiPart.CreateEphemeral));
            Assert.Equal(ErrorCode.Ok, (await owner.ReadReplyAsync()).Error);
        }
    }

    public override async ValueTask DisposeAsync()
    {
        Http.Dispose();
        foreach (var connection in _connections)
            connection.Dispose();
        await base.DisposeAsync();
    }

    private async Task OwnOneAsync(int number)
    {
        var wire = await ConnectWireAsync(SessionTimeout);
        await wire.SendAsync(Frames.Create(1, $"/one-{number:d4}", mode: CreateMode.Ephemeral));
        Assert.Equal(ErrorCode.Ok, (await wire.ReadReplyAsync()).Error);
        if (number >= Connected)
        {
            wire.Dispose();
            return;
        }
        lock (_connections)
            _connections.Add(wire);
    }
}
