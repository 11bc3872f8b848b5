using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace Coordination.Compatibility.Tests.Security;

/// <summary>A silo with TLS on all its ports, whose files the tests replace while it runs.</summary>
public sealed class TlsSilo : IAsyncLifetime
{
    private readonly TemporaryDirectory _folder = new();
    private SiloProcess? _process;

    public Dictionary<string, int> Ports { get; } = ((string[])["secure", "http", "silo", "gateway", "ensemble"])
        .ToDictionary(static kind => kind, static _ => FreePort.Take());

    public SiloProcess Process => _process!;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await (_process?.DisposeAsync() ?? ValueTask.CompletedTask);
        _folder.Dispose();
    }

    /// <summary>Replaces a file in one step, and returns its path.</summary>
    public string Write(string name, string text)
    {
        File.WriteAllText(_folder.Combine("next"), text);
        File.Move(_folder.Combine("next"), _folder.Combine(name), overwrite: true);
        return _folder.Combine(name);
    }

    /// <summary>Waits until all ports use a trust file and a new certificate.</summary>
    internal async Task UseAsync(string trusted, TestCertificate? own = null)
    {
        own ??= TestCertificate.Leaf(PkiRow.Issuer, "server");
        string trust = Write("trust.pem", trusted);
        string store = Write("server.pem", own.KeyStore);
        _process ??= await SiloProcess.StartAsync(new SiloOptions
        {
            Arguments =
            [
                "--tls-key-store", store, "--tls-trust", trust, "--secure-client-port", $"{Ports["secure"]}",
                "--client-port-unification", "true", "--http-tls", "true", "--http-port", $"{Ports["http"]}",
                "--silo-tls", "true", "--silo-tls-trust", trust, "--silo-port", $"{Ports["silo"]}",
                "--gateway-port", $"{Ports["gateway"]}", "--ensemble", $"1=127.0.0.1:{Ports["ensemble"]}", "--server-id", "1",
                "--no-founding", "false",
            ],
        });
        Ports["unified"] = _process.ClientEndPoint.Port;
        await ExpectCertificateAsync(own);
    }

    private async Task ExpectCertificateAsync(TestCertificate own)
    {
        foreach (int port in Ports.Values)
            await Wait.UntilAsync(async () => await ReadThumbprintAsync(port) == own.Certificate.Thumbprint, () => Process.Output);
    }

    private static async Task<string?> ReadThumbprintAsync(int port)
    {
        string? thumbprint = null;
        try
        {
            using var socket = new TcpClient();
            await socket.ConnectAsync(IPAddress.Loopback, port);
            await using var stream = new SslStream(socket.GetStream(), false, (_, certificate, _, _) =>
            {
                thumbprint = certificate?.GetCertHashString();
                return false;
            });
            await Wait.ForAsync(stream.AuthenticateAsClientAsync("localhost"));
        }
        catch (Exception failure) when (failure is SocketException or IOException or AuthenticationException)
        {
            // The port is not open yet, or the callback has ended the handshake.
        }
        return thumbprint;
    }
}
