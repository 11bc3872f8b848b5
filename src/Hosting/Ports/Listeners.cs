using Coordination.Hosting.Http.ConsoleHosting;
using Coordination.Hosting.Options;
using Coordination.Hosting.Switching;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Coordination.Hosting.Ports;

/// <summary>Configures Kestrel for the ports of ZooKeeper clients and for HTTP.</summary>
internal static class Listeners
{
    /// <summary>Listens on the plain and the secure port for clients, and passes the decrypted connections on.</summary>
    public static void ListenForClients(
        this KestrelServerOptions kestrel, SiloOptions options, bool hasTls, Action<ListenOptions> serve)
    {
        if (options.HasClientPort)
        {
            kestrel.Listen(options.ClientEndPoint, listen =>
            {
                if (hasTls && options[KnownOptions.ClientPortUnification])
                {
                    var unified = kestrel.ApplicationServices.GetRequiredService<UnifiedConnections>();
                    listen.Use(next => connection => unified.OnConnectedAsync(connection, next));
                }
                serve(listen);
            });
        }
        if (hasTls && options[KnownOptions.SecureClientPort] != 0)
        {
            kestrel.Listen(options.SecureClientEndPoint, listen =>
            {
                var tls = kestrel.ApplicationServices.GetRequiredService<TlsConnections>();
                listen.Use(next => connection => tls.OnConnectedAsync(connection, next));
                serve(listen);
            });
        }
    }

    /// <summary>Listens on the metrics port and the HTTP port.</summary>
    public static void ListenForMonitoring(this IWebHostBuilder host, ListenEndpoints endpoints)
    {
        var options = endpoints.Options;
        if (endpoints.MetricsFailure is { } failure)
        {
            host.ConfigureKestrel(
                kestrel => MetricsPort.LogClosed(kestrel.ApplicationServices.GetRequiredService<ILogger<MetricsPort>>(), failure));
        }
        else if (options.MetricsEndPoint is { } metricsEndPoint)
        {
            var metrics = new MetricsPort();
            host.ConfigureServices(services => services.AddSingleton<IStartupFilter>(metrics));
            host.ConfigureKestrel(kestrel => kestrel.Listen(metricsEndPoint, metrics.Use));
        }
        if (options.HttpPort != 0)
        {
            host.ConfigureKestrel(kestrel => kestrel.Listen(
                options[KnownOptions.HttpAddress], options.HttpPort,
                listen => listen.UseHttpTls(options).Protocols = HttpProtocols.Http1));
        }
    }

    public static void Listen(this IWebHostBuilder host, ListenEndpoints endpoints, HeldPorts held)
    {
        var options = endpoints.Options;
        host.UseKestrelCore();
        host.UseSockets(sockets =>
        {
            // Requests are processed on the thread that received them, which saves a context switch per read.
            sockets.UnsafePreferInlineScheduling = true;
            // Further requests wait in the socket. A longer frame still fits, because bytes that were examined do not count.
            sockets.MaxReadBufferSize = 64 * 1024;
            sockets.Backlog = ListenEndpoints.Backlog;
            sockets.CreateBoundListenSocket = endPoint => held.Take(endPoint) ?? endpoints.Take(endPoint);
        });
        // Kestrel uses the last factory that was registered.
        host.ConfigureServices(services => services
            .AddSingleton<IMemoryPoolFactory<byte>>(new SocketBuffers(options.Memory))
            .AddSingleton<DescriptorLimit>()
            .AddSingleton<IConnectionListenerFactory>(provider => new LimitedListeners(
                ActivatorUtilities.CreateInstance<SocketTransportFactory>(provider), endpoints,
                provider.GetRequiredService<DescriptorLimit>())));
        if (options is { HasClientPort: false, SecureClientEndPoint.Port: 0, HttpPort: 0, MetricsEndPoint: null })
            host.ConfigureServices(static services => services.AddSingleton<IServer, NoListeners>());
        host.ConfigureKestrel(kestrel => kestrel.ListenForClients(
            options, options.Tls is not null, static listen => listen.UseConnectionHandler<ZooKeeperConnectionHandler>()));
        host.ListenForMonitoring(endpoints);
    }
}
