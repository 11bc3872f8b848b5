using Coordination.Grains;
using Coordination.Grains.Messages;

namespace Coordination.Client.Tests.ThroughGrains;

/// <summary>Passes calls to the grains of connections, and lets a test change their outcome.</summary>
internal sealed class UnreliableCalls(SiloInProcess silo)
{
    /// <summary>The number of chunks that arrived before an earlier one.</summary>
    public int Overtaken { get; private set; }

    /// <summary>Handles each call that sends a chunk, except the first of each connection.</summary>
    public Func<Func<Task<ConnectionChunk>>, Task<ConnectionChunk>> PassChunk { get; set; } = static call => call();

    /// <summary>Handles each call that waits for a chunk.</summary>
    public Func<Func<Task<ConnectionChunk>>, Task<ConnectionChunk>> PassWait { get; set; } = static call => call();

    public CoordinationClientOptions Connect(CoordinationClientOptions options) =>
        options with { Transport = new GrainTransport(id => new Calls(this, silo.Grains.GetGrain<IConnectionGrain>(id))) };

    private sealed class Calls(UnreliableCalls all, IConnectionGrain grain) : IConnectionGrain
    {
        private long _highest;

        public Task<ConnectionChunk> SendAsync(ConnectionChunk chunk) =>
            chunk.Number == 1 ? grain.SendAsync(chunk) : all.PassChunk(() => SendNowAsync(chunk));

        public Task<ConnectionChunk> ReceiveAsync(long number) =>
            number == 0 ? grain.ReceiveAsync(0) : all.PassWait(() => grain.ReceiveAsync(number));

        public Task CloseAsync() => grain.CloseAsync();

        private Task<ConnectionChunk> SendNowAsync(ConnectionChunk chunk)
        {
            lock (all)
            {
                if (chunk.Number < _highest)
                    all.Overtaken++;
                _highest = Math.Max(_highest, chunk.Number);
            }
            return grain.SendAsync(chunk);
        }
    }
}
