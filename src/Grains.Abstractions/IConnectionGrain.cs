using Coordination.Grains.Messages;
using Orleans;
using Orleans.Concurrency;

namespace Coordination.Grains;

/// <summary>A connection that carries ZooKeeper's protocol through grains. The client chooses a new random key for each
/// connection.</summary>
/// <remarks>
/// <para>Both directions are sequences of chunks that are numbered from 1. Both sides put them in order, because Orleans does not
/// guarantee the order of calls. Responses to either method carry chunks to the client.</para>
/// <para>A call that fails or times out ends the connection. Nothing is sent again: the effect on the session and on pending
/// requests is that of a broken TCP connection.</para>
/// </remarks>
public interface IConnectionGrain : IGrainWithGuidKey
{
    /// <summary>Sends bytes to the server. The first chunk opens the connection, on the silo that receives the call.</summary>
    /// <param name="chunk">The bytes. A chunk that was received before is ignored, and the response is empty.</param>
    /// <returns>What is available for the client, which may be nothing. The response is delayed while the server does not
    /// read.</returns>
    [AlwaysInterleave]
    [ResponseTimeout("00:00:20")]
    Task<ConnectionChunk> SendAsync(ConnectionChunk chunk);

    /// <summary>Waits for bytes from the server, for some seconds. The client must always have one such call in flight: without it,
    /// the connection is closed after some time. Up to 16 can wait.</summary>
    /// <param name="number">The number of this call, from 1 on. The response to a repeated call is empty. With 0, the
    /// call only shows that the silo responds. A stopping silo rejects it with a <see cref="ZnodeException"/>.</param>
    /// <returns>What is available for the client; empty after a timeout.</returns>
    [AlwaysInterleave]
    [ResponseTimeout("00:00:20")]
    Task<ConnectionChunk> ReceiveAsync(long number);

    /// <summary>Closes the connection. What the client sent before is still processed.</summary>
    [AlwaysInterleave]
    [OneWay]
    Task CloseAsync();
}
