using System.IO.Pipelines;
using System.Net;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>Produces the bytes of a <see cref="ConnectionTransfer"/>.</summary>
internal interface ITransferSource
{
    /// <summary>How long a transfer waits for the client's next request.</summary>
    TimeSpan IdleTimeout { get; }

    /// <summary>How long a transfer may take.</summary>
    TimeSpan MaxDuration { get; }

    /// <summary>The clock for the time limits.</summary>
    TimeProvider Time { get; }

    /// <summary>Starts to write on another thread.</summary>
    /// <param name="destination">Receives the bytes, and the exception if the source fails.</param>
    /// <param name="cancellationToken">Ends the transfer.</param>
    /// <returns>False if too many transfers are running.</returns>
    bool TryStart(PipeWriter destination, EndPoint? remote, CancellationToken cancellationToken);

    /// <summary>Logs why a transfer cannot be completed.</summary>
    void LogFailed(Exception e, EndPoint? remote);
}
