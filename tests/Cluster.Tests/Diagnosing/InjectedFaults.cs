using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Coordination.Storage.Sqlite;
using Npgsql;

namespace Coordination.Cluster.Tests.Diagnosing;

/// <summary>The disk, the backup folder, the certificate and the checkpoint of a cluster, which a test can break and
/// repair.</summary>
internal sealed class InjectedFaults : IDisposable
{
    private readonly TemporaryDirectory _folder = new();
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private IDisposable? _checkpointLock;

    public InjectedFaults()
    {
        // The database runs as another user.
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(_folder.Path, File.GetUnixFileMode(_folder.Path) | UnixFileMode.OtherExecute);
        File.WriteAllText(_folder.Combine("key.pem"), _key.ExportPkcs8PrivateKeyPem());
        WriteCertificate(days: 90);
    }

    /// <summary>For the process that has the disk.</summary>
    public Dictionary<string, string> DiskEnvironment =>
        new() { ["LD_PRELOAD"] = PreloadLibrary.Of("tests/Testing/slow.c"), ["SLOW_DISK"] = Disk };

    private string Disk => _folder.Combine("disk");

    private string Backups => _folder.Combine("backups");

    private string Certificate => _folder.Combine("certificate.pem");

    public string[] CreateArguments() =>
    [
        "--backup-dir", Backups, "--backup-interval", "3s", "--secure-client-port", $"{FreePort.Take()}",
        "--tls-certificate", Certificate, "--tls-key", _folder.Combine("key.pem"), "--tls-client-auth", "none",
        "--backup-changes", "false",
    ];

    public async Task BreakAsync(ITestCluster cluster, TimeSpan flushDelay)
    {
        await Wait.UntilAsync(TryBlockBackups);
        await LockCheckpointAsync(cluster);
        WriteCertificate(days: 3);
        File.CreateSymbolicLink(Disk, $"{(long)flushDelay.TotalMicroseconds}");
    }

    public void Repair()
    {
        File.Delete(Backups);
        _checkpointLock!.Dispose();
        _checkpointLock = null;
        WriteCertificate(days: 90);
        File.Delete(Disk);
    }

    public void Dispose()
    {
        _checkpointLock?.Dispose();
        _key.Dispose();
        _folder.Dispose();
    }

    // Fails if the silo creates the folder or a backup at the same moment.
    private bool TryBlockBackups()
    {
        try
        {
            Directory.Delete(Backups, recursive: true);
            File.WriteAllText(Backups, "not a folder");
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    // As a program does that reads the tables and forgets its transaction.
    private async Task LockCheckpointAsync(ITestCluster cluster)
    {
        if (cluster is PostgresCluster postgres)
        {
            var connection = new NpgsqlConnection($"{postgres.Database.ConnectionString};Pooling=false");
            _checkpointLock = connection;
            await connection.OpenAsync();
            await using var command = new NpgsqlCommand($"BEGIN; LOCK \"{postgres.Name}\".znode IN EXCLUSIVE MODE", connection);
            await command.ExecuteNonQueryAsync();
            return;
        }
        var file = SqliteDatabase.Open(
            Path.Combine(cluster.Silos[^1].DataDirectory, "checkpoint.db"), SqliteAccess.WriteSynced, 64);
        _checkpointLock = file;
        file.Execute("BEGIN IMMEDIATE");
    }

    private void WriteCertificate(int days)
    {
        using var certificate = new CertificateRequest("CN=localhost", _key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(days).AddHours(1));
        File.WriteAllText($"{Certificate}.new", certificate.ExportCertificatePem());
        File.Move($"{Certificate}.new", Certificate, overwrite: true);
    }
}
