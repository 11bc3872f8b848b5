using System.Buffers;
using System.Net;
using System.Net.Security;
using Coordination.Ensemble.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Connections.Security;

namespace Coordination.Hosting.Clustering;

/// <summary>Decides who may use the silo port of a silo without <c>--silo-tls</c>. A peer there can write anything.</summary>
/// <remarks>Silos prove their membership by mutual TLS, with a key that they derive from the ensemble's secret or from the
/// database's key.</remarks>
internal sealed partial class SiloProof(IServiceProvider services, ILogger<SiloProof> logger)
{
    /// <summary>Follows the name of a silo in Orleans. Without it, a silo of 0.8.0 reads the table of silos before each connection
    /// to this one, to find out whether it may use the proof.</summary>
    public const string MarkInName = "+";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_maxLinger = TimeSpan.FromSeconds(3);

    // A fatal "access denied", from which an Orleans client learns that it has dialled the silo port.
    private static readonly byte[] s_tlsAlert = [0x15, 3, 3, 0, 2, 2, 49];

    // A handshake record of TLS. Orleans' own first bytes are the length of its preamble, which is far below this number.
    private static ReadOnlySpan<byte> TlsStart => [0x16, 3];

    /// <summary>Accepts only peers that have a key.</summary>
    public static void RequireKey(IServiceCollection services, SecretTls key) => Install(services, (proof, connections) =>
    {
        connections.ConfigureSiloInboundConnection(silo => silo.Use(next => proof.AcceptWith(key, next)));
        connections.ConfigureSiloOutboundConnection(silo => silo.UseClientTls(OptionsOf(key)));
    });

    /// <summary>Accepts only peers on this machine, as the port of an ensemble without a secret does.</summary>
    public static void RequireOwnMachine(IServiceCollection services) => Install(services, static (proof, connections) =>
        connections.ConfigureSiloInboundConnection(silo => silo.Use(next => connection => IsOnOwnMachine(connection)
            ? next(connection)
            : proof.RejectAsync(connection, "silos on other machines need --ensemble-secret-file or --silo-tls"))));

    public static void AcceptNoPeer(IServiceCollection services) => Install(services, static (proof, connections) =>
        connections.ConfigureSiloInboundConnection(silo => silo.Use(
            _ => connection => proof.RejectAsync(connection, "this silo belongs to no cluster"))));

    // It must be the first middleware, because the others read Orleans' bytes.
    private static void Install(IServiceCollection services, Action<SiloProof, SiloConnectionOptions> configure) =>
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<SiloConnectionOptions>>(provider =>
        {
            var proof = ActivatorUtilities.CreateInstance<SiloProof>(provider);
            return new ConfigureOptions<SiloConnectionOptions>(connections => configure(proof, connections));
        }));

    // A connection to an address of the own machine comes from that address, or from a loopback address.
    private static bool IsOnOwnMachine(ConnectionContext connection) =>
        connection is { RemoteEndPoint: IPEndPoint remote, LocalEndPoint: IPEndPoint local }
        && (IPAddress.IsLoopback(remote.Address) || remote.Address.Equals(local.Address));

    /// <returns>Null if the peer has closed the connection, or sends nothing.</returns>
    private static async Task<bool?> BeginsWithTlsAsync(ConnectionContext connection)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        try
        {
            var input = connection.Transport.Input;
            var buffer = (await input.ReadAtLeastAsync(TlsStart.Length, timeout.Token)).Buffer;
            bool? isTls = buffer.Length < TlsStart.Length ? null : new SequenceReader<byte>(buffer).IsNext(TlsStart);
            input.AdvanceTo(buffer.Start);
            return isTls;
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException)
        {
            return null;
        }
    }

    private static TlsOptions OptionsOf(SecretTls key) => new()
    {
        HandshakeTimeout = s_timeout,
        RemoteCertificateMode = RemoteCertificateMode.RequireCertificate,
        RemoteCertificateValidation = key.IsMember,
        // Orleans requires a certificate here, although the key replaces it.
        LocalServerCertificateSelector = (_, _) => key.Certificate,
        OnAuthenticateAsServer = (_, tls) => key.Configure((SslServerAuthenticationOptions)tls.SslServerAuthenticationOptions),
        OnAuthenticateAsClient = (_, tls) => key.Configure((SslClientAuthenticationOptions)tls.SslClientAuthenticationOptions),
    };

    private ConnectionDelegate AcceptWith(SecretTls key, ConnectionDelegate next)
    {
        var builder = new ConnectionBuilder(services);
        builder.UseServerTls(OptionsOf(key));
        var proved = builder.Use(_ => next).Build();
        return async connection =>
        {
            if (await BeginsWithTlsAsync(connection) is not { } isTls)
                return;
            if (isTls)
                await proved(connection);
            else
                await RejectAsync(connection, "it does not prove that it is a silo of this cluster");
        };
    }

    // Orleans resets a connection when its middleware ends. That would discard the alert before the peer has read it.
    private async Task RejectAsync(ConnectionContext connection, string reason)
    {
        if (await BeginsWithTlsAsync(connection) is null)
            return;
        LogRejected(connection.RemoteEndPoint, reason);
        await connection.Transport.Output.WriteAsync(s_tlsAlert);
        using var linger = new CancellationTokenSource(s_maxLinger);
        await connection.Transport.Input.CopyToAsync(Stream.Null, linger.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Rejecting {Remote} at the silo port: {Reason}")]
    private partial void LogRejected(EndPoint? remote, string reason);
}
