using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Folders;

/// <summary>Renews the modification times of the files in an open data folder.</summary>
/// <remarks>log.db and full segments never change, so they age although they are in use. A job that deletes ZooKeeper's old
/// files would delete them, because the folder of a replaced server is below ZooKeeper's dataDir.</remarks>
internal sealed class FileRenewal : IDisposable
{
    private const int RenewalsPerSegmentRenewal = 150;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(4);

    private readonly string _folder;
    private readonly string _segments;
    private readonly string _checkpoint;
    private readonly PeriodicTimer _timer = new(_interval);
    private volatile Renewal? _ofCheckpoint;
    private int _renewals;

    public FileRenewal(string folder, string segments)
    {
        _folder = folder;
        _segments = segments;
        _checkpoint = Path.Combine(folder, CheckpointFile.Name);
        _ = RunAsync();
    }

    /// <summary>The modification time that the checkpoint would have without the renewals since the folder was opened.</summary>
    public DateTime ReadCheckpointTime()
    {
        var time = File.GetLastWriteTimeUtc(_checkpoint);
        return _ofCheckpoint is { } last && last.Renewed == time ? last.Written : time;
    }

    public void Dispose() => _timer.Dispose();

    private static void Try(Action action)
    {
        try
        {
            action();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Temporary files disappear, and other files can belong to another user. The writes report a broken disk.
        }
    }

    private async Task RunAsync()
    {
        while (await _timer.WaitForNextTickAsync().ConfigureAwait(false))
            Try(RenewAll);
    }

    private void RenewAll()
    {
        // Whole even seconds, which every file system stores exactly.
        var now = DateTime.UnixEpoch.AddSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 2 * 2);
        foreach (string path in Directory.GetFiles(_folder))
            Try(() => Renew(path, now));

        // A long retention has thousands of segments, and such jobs count in days.
        if (_renewals++ % RenewalsPerSegmentRenewal != 0)
            return;
        foreach (string path in Directory.GetFiles(_segments))
            Try(() => Renew(path, now));
    }

    // By its path: closing a handle of a database would release the locks that SQLite holds on it.
    private void Renew(string path, DateTime now)
    {
        if (File.GetLastWriteTimeUtc(path) >= now)
            return;
        var renewal = path == _checkpoint ? new Renewal(ReadCheckpointTime(), now) : null;
        File.SetLastWriteTimeUtc(path, now);
        _ofCheckpoint = renewal ?? _ofCheckpoint;
    }

    private sealed record Renewal(DateTime Written, DateTime Renewed);
}
