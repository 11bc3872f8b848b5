using System.Diagnostics;
using System.Security.Cryptography;
using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Storage;

namespace Coordination.ZooKeeperFrontend.Tls;

/// <summary>The certificates of the silo, which are reloaded when their files have changed.</summary>
/// <remarks>A handshake checks the files if the last check was more than a second ago. Invalid files, such as incomplete ones, are
/// reported, and the previous certificates remain in use.</remarks>
internal sealed class TlsFiles
{
    private static readonly TimeSpan _checkInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly FrontendLog _log;
    private readonly BackgroundTask _task;
    private TlsMaterial _material;
    private string _stamp;
    private string[] _reportedAnchors = [];
    private long _lastCheck = Stopwatch.GetTimestamp();

    /// <summary>Reads the files.</summary>
    /// <exception cref="InvalidDataException">The files are missing or invalid.</exception>
    public TlsFiles(TlsOptions options, FrontendLog log, BackgroundTasks tasks)
    {
        Options = options;
        _task = tasks.Get($"reading of the certificates of {options.Ports}");
        _log = log;
        _stamp = Stamp();
        _material = Read(options);
        Report();
    }

    public TlsOptions Options { get; }

    public TlsMaterial Current
    {
        get
        {
            if (Stopwatch.GetElapsedTime(Volatile.Read(ref _lastCheck)) >= _checkInterval && _lock.TryEnter())
            {
                try
                {
                    _task.Progressed();
                    ReloadIfChanged();
                }
                finally
                {
                    _task.Idle();
                    Volatile.Write(ref _lastCheck, Stopwatch.GetTimestamp());
                    _lock.Exit();
                }
            }
            return Volatile.Read(ref _material);
        }
    }

    /// <exception cref="InvalidDataException">The files are missing or invalid.</exception>
    public static TlsMaterial Read(TlsOptions options)
    {
        try
        {
            return TlsMaterial.Read(options);
        }
        catch (Exception e) when (IsUnusable(e))
        {
            throw new InvalidDataException($"cannot read the certificates of {options.Ports}: {e.Message}", e);
        }
    }

    private void ReloadIfChanged()
    {
        try
        {
            string stamp = Stamp();
            if (stamp == _stamp)
                return;
            // Set first, so that an invalid file is reported once, and read again only when it changes.
            _stamp = stamp;
            Volatile.Write(ref _material, TlsMaterial.Read(Options));
            _log.CertificatesReloaded(Options.Ports);
            Report();
            _task.Succeeded();
        }
        catch (Exception e) when (IsUnusable(e))
        {
            _log.CannotReloadCertificates(Options.Ports, e.Message);
            _task.Failed(e);
        }
    }

    private void Report()
    {
        foreach (string mistake in _material.FindMistakes())
            _log.CertificateMistake(Options.Ports, LogText.Of(mistake));
        if (Options.ClientAuthentication == ClientAuthentication.None)
            return;
        string[] anchors = [.. _material.Trust.DescribeAnchorsWithoutRoot()];
        foreach (string anchor in anchors.Except(_reportedAnchors))
            _log.TrustingWithoutRoot(LogText.Of(anchor), Options.Ports, Options.Trust!);
        _reportedAnchors = anchors;
    }

    private static bool IsUnusable(Exception e) => e is IOException or UnauthorizedAccessException
        or CryptographicException or ArgumentException or NotSupportedException;

    private string Stamp() => string.Join('|', Options.Files.Select(StampOf));

    // The content, because the time and length of a symbolic link stay the same when Kubernetes updates a Secret.
    private static string StampOf(string path)
    {
        try
        {
            using var file = File.OpenRead(path);
            // A pipe can be read only once.
            return file.CanSeek ? Convert.ToHexString(SHA256.HashData(file)) : "";
        }
        catch (Exception e) when (IsUnusable(e))
        {
            return "";
        }
    }
}
