using System.IO.Pipelines;

namespace Coordination.Client;

/// <summary>Creates connections over something other than TCP.</summary>
public interface IClientTransport
{
    /// <summary>The name of the transport in logs.</summary>
    string Name { get; }

    /// <summary>Connects to a server, if possible to another one than before. The client calls this again after a connection was
    /// lost or its session was not accepted.</summary>
    /// <param name="cancellationToken">Cancelled after <see cref="CoordinationClientOptions.ConnectTimeout"/>, and when the client
    /// is disposed.</param>
    Task<ITransportConnection> ConnectAsync(CancellationToken cancellationToken);
}

/// <summary>A bidirectional byte stream to a server. It must deliver all bytes in order, or fail.</summary>
public interface ITransportConnection : IAsyncDisposable
{
    /// <summary>The bytes from the server. Completes when the connection is closed.</summary>
    PipeReader Input { get; }

    /// <summary>Sends bytes to the server. There is only one call at a time.</summary>
    /// <param name="bytes">The bytes. The caller may reuse them when the task completes.</param>
    /// <param name="cancellationToken">Cancelled when the connection is closed.</param>
    ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken);

    /// <summary>Closes the connection immediately, which ends pending reads and writes. May be called on any thread.</summary>
    void Close();
}

/// <summary>A transport whose next connection probably reaches another server.</summary>
/// <remarks>It has no list of servers by which the client could skip the silent one, and needs longer to find one that responds. So
/// the client leaves a silent server sooner, and divides the rest of the session's timeout among several attempts.</remarks>
internal interface IClusterTransport : IClientTransport
{
    /// <summary>Whether an exception of a call that bypasses the session means that a server has failed or is overloaded.</summary>
    bool IsTransient(Exception failure);
}

/// <summary>A transport depends on a part of the application that has not started yet. That is no reason for a warning.</summary>
internal sealed class TransportNotStartedException(string message) : IOException(message);
