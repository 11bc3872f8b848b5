using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Coordination.Grains.GatewayPort;

/// <summary>Closes connections of Orleans clients that use the name of the client inside a silo.</summary>
/// <remarks>Orleans lets clients choose their names, and routes responses by them. Such a client would receive responses that are
/// for the silo, which can contain session passwords.</remarks>
internal static class ClientNameCheck
{
    /// <summary>The prefix of the names of clients inside silos.</summary>
    internal static readonly byte[] SiloPrefix = "hosted-"u8.ToArray();

    private const int MaxLength = 1024; // Orleans' limit for the introduction of a client

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);

    /// <summary>Installs the check for all connections to the gateway port.</summary>
    public static void Install(IServiceCollection services) => services.AddOptions<SiloConnectionOptions>()
        .Configure<IOptions<ClusterOptions>>((connections, cluster) => connections.ConfigureGatewayInboundConnection(
            gateway => gateway.Use(next => connection => CheckAsync(connection, cluster.Value.ClusterId, next))));

    internal static async Task CheckAsync(ConnectionContext connection, string cluster, ConnectionDelegate next)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed);
        timeout.CancelAfter(_timeout);
        // The introduction also contains the name of the cluster, which may contain the prefix.
        if (await ReadIntroductionAsync(connection.Transport.Input, timeout.Token) is { } introduction
            && introduction.AsSpan().Count(SiloPrefix) <= Encoding.UTF8.GetBytes(cluster).AsSpan().Count(SiloPrefix))
        {
            await next(connection);
        }
        else
        {
            connection.Abort(new ConnectionAbortedException("the name of an Orleans client must not be empty or that of a silo"));
        }
    }

    // Does not consume the introduction, which Orleans reads afterwards. Returns null if it is too long or incomplete.
    private static async Task<byte[]?> ReadIntroductionAsync(PipeReader input, CancellationToken cancellationToken)
    {
        while (true)
        {
            var read = await input.ReadAsync(cancellationToken);
            var buffer = read.Buffer;
            if (buffer.Length >= sizeof(int))
            {
                int length = BinaryPrimitives.ReadInt32LittleEndian(buffer.Slice(0, sizeof(int)).ToArray());
                bool isValid = length is >= 0 and <= MaxLength;
                if (!isValid || buffer.Length >= sizeof(int) + length)
                {
                    byte[]? introduction = isValid ? buffer.Slice(sizeof(int), length).ToArray() : null;
                    input.AdvanceTo(buffer.Start);
                    return introduction;
                }
            }
            input.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted)
                return null;
        }
    }
}
