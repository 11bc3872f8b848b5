using System.Net;
using System.Runtime.CompilerServices;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.Serving;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Hosting;

namespace Coordination.Embedded;

/// <summary>Serves the application's client during one incarnation of the silo, and closes its connections at the stop, as Kestrel
/// does for a port.</summary>
internal sealed class LocalListener(
    ZooKeeperConnectionHandler gateway, IHostApplicationLifetime silo, Action<LocalListener> started)
    : ConnectionHandler, IHostedService, IConnectionLifetimeNotificationFeature
{
    private readonly Dictionary<ConnectionContext, Task> _open = [];

    /// <summary>Cancelled when the silo begins to stop. The gateway then answers the writes in flight, and returns.</summary>
    public CancellationToken ConnectionClosedRequested { get; set; } = silo.ApplicationStopping;

    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        var closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_open)
        {
            if (ConnectionClosedRequested.IsCancellationRequested)
                return;
            _open.Add(connection, closed.Task);
        }
        try
        {
            connection.RemoteEndPoint = new ApplicationEndPoint();
            connection.Features.Set<IConnectionLifetimeNotificationFeature>(this);
            await gateway.OnConnectedAsync(connection);
        }
        finally
        {
            lock (_open)
                _open.Remove(connection);
            closed.SetResult();
        }
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        started(this);
        return Task.CompletedTask;
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        Dictionary<ConnectionContext, Task> open;
        lock (_open)
            open = new(_open);
        await Task.WhenAll(open.Values).WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var connection in open.Keys)
            connection.Abort();
    }

    void IConnectionLifetimeNotificationFeature.RequestClose() => throw new NotSupportedException();

    // The gateway identifies connections by their end points, so each is distinct.
    private sealed class ApplicationEndPoint() : IPEndPoint(IPAddress.Loopback, 0), IInProcessEndPoint
    {
        public override bool Equals(object? comparand) => ReferenceEquals(this, comparand);

        public override int GetHashCode() => RuntimeHelpers.GetHashCode(this);
    }
}
