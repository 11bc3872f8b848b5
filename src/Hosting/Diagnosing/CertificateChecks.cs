using System.Security.Cryptography.X509Certificates;
using Coordination.Hosting.Options;
using Coordination.Inspection.Diagnosing;
using Coordination.Server.Background;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.Tls;
using Microsoft.Extensions.Logging.Abstractions;
using static Coordination.Hosting.Diagnosing.Amounts;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Finds certificates of this silo that expire soon.</summary>
internal sealed class CertificateChecks(
    SiloOptions options, DiagnosisLimits limits, TimeProvider time, BackgroundTasks tasks, TlsFiles? clients = null) : IChecks
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(5);

    private TlsFiles[]? _files;
    private volatile Expiry[] _expiries = [];

    /// <summary>When the first certificate expires; null without TLS.</summary>
    public DateTimeOffset? FirstExpiry => _expiries.Min(static expiry => (DateTimeOffset?)expiry.Time);

    /// <summary>Notices renewed files, also without a handshake, until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get("check of the certificates");
        while (true)
        {
            task.Progressed(_interval);
            try
            {
                _files ??= [.. new[] { clients, Open(options.SiloTls), Open(options.Console.Tls) }.OfType<TlsFiles>()];
                _expiries = [.. _files.Select(FindFirstExpiry)];
                task.Succeeded();
            }
            catch (InvalidDataException failure)
            {
                task.Failed(failure);
            }
            await Task.Delay(_interval, time, cancellationToken);
        }
    }

    public IEnumerable<Finding> Find(string address)
    {
        var now = time.GetUtcNow();
        // Several ports often share a certificate.
        var soon = _expiries.Where(expiry => limits.Certificate > TimeSpan.Zero && expiry.Time - now < limits.Certificate)
            .GroupBy(static expiry => (expiry.Subject, expiry.Time), static expiry => expiry.Ports);
        foreach (var ports in soon)
        {
            var (subject, end) = ports.Key;
            string text = $"The certificate {subject} of {address}";
            string evidence = $"It is used for {string.Join(" and ", ports)}, and is valid until {Utc(end)}.";
            const string action = "Replace its files. The silo reads them again without a restart.";
            yield return end > now
                ? Finding.Warning(Causes.ExpiringCertificate, $"{text} expires in {Duration(end - now)}.", evidence, action)
                : Finding.Critical(Causes.ExpiringCertificate, $"{text} has expired.", evidence, action);
        }
    }

    // A trust store may keep old roots, so only its last one counts, and those that clients use.
    private static Expiry FindFirstExpiry(TlsFiles files)
    {
        var (server, trust, _) = files.Current;
        X509Certificate2?[] used =
        [
            server.TargetCertificate, .. server.IntermediateCertificates, trust.Entries.MaxBy(static root => root.NotAfter),
            trust.FirstExpiringInUse,
        ];
        var first = used.OfType<X509Certificate2>().MinBy(static certificate => certificate.NotAfter)!;
        return new Expiry(files.Options.Ports, first.Subject, first.NotAfter.ToUniversalTime());
    }

    // The owners of these ports have their own copies, and report invalid files.
    private TlsFiles? Open(TlsOptions? tls) =>
        tls is null ? null : new TlsFiles(tls, new FrontendLog(NullLoggerFactory.Instance), new BackgroundTasks(time));

    private sealed record Expiry(string Ports, string Subject, DateTimeOffset Time);
}
