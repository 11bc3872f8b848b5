using System.Net;
using Coordination.Engine.Security;
using Coordination.Grains.GatewayPort;
using Coordination.Protocol;
using Coordination.Server.Memory;
using Coordination.ZooKeeperFrontend.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;
using ITlsConnectionFeature = Orleans.Connections.Security.ITlsConnectionFeature;

namespace Coordination.Hosting.Clustering;

/// <summary>The first and the last middleware of the connections of Orleans clients.</summary>
internal static class GatewayPort
{
    private const byte TlsHandshake = 0x16;

    // A fatal "unexpected message", from which a client learns that the port expects TLS.
    private static readonly byte[] s_tlsAlert = [0x15, 3, 3, 0, 2, 2, 10];
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_maxLinger = TimeSpan.FromSeconds(3);

    /// <summary>Call this after all other middleware was added.</summary>
    public static void Install(IServiceCollection services, bool usesTls)
    {
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<SiloConnectionOptions>>(
            new ConfigureOptions<SiloConnectionOptions>(connections => connections.ConfigureGatewayInboundConnection(
                gateway => gateway.Use(next => connection => ScreenAsync(connection, usesTls, next))))));
        services.AddOptions<SiloConnectionOptions>().Configure<ILocalSiloDetails, ResponseWindows, MemoryBudget>(
            static (connections, self, windows, memory) =>
            {
                connections.ConfigureSiloInboundConnection(static silo => silo.Use(LingerAfterRejection));
                connections.ConfigureGatewayInboundConnection(gateway => gateway.Use(LingerAfterRejection)
                    .Use(next => connection => ServeAsync(connection, self, windows, memory, next)));
            });
    }

    // Orleans throws this exception for a peer of another cluster, and for a client at the silo port.
    private static ConnectionDelegate LingerAfterRejection(ConnectionDelegate next) => async connection =>
    {
        try
        {
            await next(connection);
        }
        catch (InvalidOperationException)
        {
            await LingerAsync(connection);
            throw;
        }
    };

    // Orleans resets a connection that it rejects. That discards the bytes from which the client would learn the cause.
    private static async Task LingerAsync(ConnectionContext connection) =>
        await Task.Delay(s_maxLinger, connection.ConnectionClosed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    // Clients and load balancers connect only to see whether the port is open. That is no failed handshake for the log.
    private static async Task ScreenAsync(ConnectionContext connection, bool usesTls, ConnectionDelegate next)
    {
        if (await PeekAsync(connection) is not { } first)
            return;
        if (usesTls && first != TlsHandshake)
        {
            await connection.Transport.Output.WriteAsync(s_tlsAlert);
            await LingerAsync(connection);
        }
        await next(connection);
    }

    private static async Task<byte?> PeekAsync(ConnectionContext connection)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        var buffer = (await connection.Transport.Input.ReadAsync(timeout.Token)).Buffer;
        byte? first = buffer.IsEmpty ? null : buffer.FirstSpan[0];
        connection.Transport.Input.AdvanceTo(buffer.Start);
        return first;
    }

    private static async Task ServeAsync(
        ConnectionContext connection, ILocalSiloDetails self, ResponseWindows windows, MemoryBudget memory, ConnectionDelegate next)
    {
        var address = ((IPEndPoint)connection.RemoteEndPoint!).Address;
        var certificate = connection.Features.Get<ITlsConnectionFeature>()?.RemoteCertificate;
        string host = (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
        string? subject = certificate is null ? null : SubjectName.Of(certificate);
        string origin = CallingClient.OriginOf(self.SiloAddress, host, subject);
        var peer = subject is null ? new Identity(AuthenticationScheme.Ip, host) : new Identity(AuthenticationScheme.X509, subject);
        var transport = connection.Transport;
        var window = new ResponseWindow(transport.Output, TimeProvider.System, memory, Principal.NameOf(peer), connection.Abort);
        IdSpan client = default;
        var rewriter = new HeaderRewriter(self.GatewayAddress, origin, name =>
        {
            client = name;
            windows.Add(name, window);
        });
        connection.Transport = new GatewayPipe(transport.Input, window, rewriter);
        try
        {
            await next(connection);
        }
        finally
        {
            windows.Remove(client, window);
            window.Close();
            connection.Transport = transport;
        }
    }
}
