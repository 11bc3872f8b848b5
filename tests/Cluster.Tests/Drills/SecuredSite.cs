using System.Net.Security;
using System.Runtime.Versioning;
using System.Security.Cryptography.X509Certificates;
using Coordination.Client;

namespace Coordination.Cluster.Tests.Drills;

/// <summary>What the checklist asks of three servers, and what survives their disks: certificates, ports and copies.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed class SecuredSite : IDisposable
{
    private readonly TestAuthority _authority = new("authority");
    private readonly int[] _ports = [FreePort.Take(), FreePort.Take(), FreePort.Take()];

    public SecuredSite()
    {
        File.WriteAllText(Files.Combine("authority.pem"), _authority.Pem);
        Save("server", _authority.SignFor($"silo.{Options.Name}"));
        Save("client", _authority.Sign("CN=billing"));
        Directory.CreateDirectory(Files.Combine("backups"));
        // As in a bucket, a file appears when it is complete.
        File.WriteAllText(Files.Combine("copy"), "#!/bin/sh\ncd \"${0%/*}\" && cp \"$1\" $$ && mv $$ \"backups/${1##*/}\"\n");
        File.SetUnixFileMode(Files.Combine("copy"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }

    public static TimeSpan Interval { get; } = TimeSpan.FromSeconds(3);

    public TemporaryDirectory Files { get; } = new();

    public ClusterOptions Options => ClusterOptions.LongTimeouts with
    {
        Name = ClusterOptions.Default.Name,
        Lease = ClusterOptions.Default.Lease,
        Arguments = silo =>
        [
            "--secure-client-port", $"{_ports[silo]}", "--tls-certificate", Files.Combine("server.pem"),
            "--tls-key", Files.Combine("server.key"), "--tls-trust", Files.Combine("authority.pem"),
            "--silo-tls", "true", "--silo-tls-trust", Files.Combine("authority.pem"),
            "--super-digest", "super:lK75jTNcA+U9vtVEw5vB51mj/w4=", "--backup-dir", Files.Combine($"disks/{silo}"),
            "--backup-changes", $"{Interval.TotalSeconds}s", "--backup-program", Files.Combine("copy"),
        ],
    };

    private string Servers => string.Join(',', _ports.Select(static port => $"127.0.0.1:{port}"));

    public Task<CoordinationClient> ConnectAsync() => CoordinationClient.ConnectAsync(new CoordinationClientOptions
    {
        ConnectionString = Servers,
        SessionTimeout = TimeSpan.FromSeconds(40),
        InitialConnectTimeout = Wait.Timeout,
        Tls = new SslClientAuthenticationOptions
        {
            ClientCertificates = [_authority.Sign("CN=billing")],
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                CustomTrustStore = { X509Certificate2.CreateFromPem(_authority.Pem) },
            },
        },
    });

    /// <summary>Runs the commands of an operator, beside the folder with the copies.</summary>
    public Task<ToolRun> RunAsync(string commands) => ToolRun.RunShellAsync(Servers, $"""
        set -e; cd '{Files.Path}'
        export COORDINATION_CLIENT_TLS=true COORDINATION_CLIENT_TLS_CA=authority.pem
        export COORDINATION_CLIENT_TLS_CERT=client.pem COORDINATION_CLIENT_TLS_KEY=client.key
        {commands}
        """);

    public void Dispose()
    {
        _authority.Dispose();
        Files.Dispose();
    }

    private void Save(string name, X509Certificate2 certificate)
    {
        using var key = certificate.GetECDsaPrivateKey()!;
        File.WriteAllText(Files.Combine($"{name}.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(Files.Combine($"{name}.key"), key.ExportPkcs8PrivateKeyPem());
    }
}
