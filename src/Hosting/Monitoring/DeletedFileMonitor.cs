using Coordination.Hosting.Diagnosing;
using Coordination.Inspection.Diagnosing;
using Coordination.Server.Background;
using Coordination.Storage;
using Coordination.Storage.Folders;

namespace Coordination.Hosting.Monitoring;

/// <summary>Reports a deleted log or checkpoint. The silo continues with the open file, whose content is lost when it
/// stops. So a standalone silo, which has the only copy, rejects further writes.</summary>
internal sealed partial class DeletedFileMonitor(IDataStore store, BackgroundTasks tasks, ILogger<DeletedFileMonitor> logger)
    : IChecks
{
    private const string Remedy =
        "Do not restart the silo yet. Stop the job that has deleted the file, and save the data with 'coordination backup FILE', "
        + "as the silo's user or as a superuser. Then restore it into a new folder, or replace this server if the others of its "
        + "ensemble have their files.";

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    private volatile string[] _deleted = [];

    public IEnumerable<Finding> Find(string address) => _deleted.Select(path => Finding.Critical(
        Causes.Damaged, $"The file {Path.GetFileName(path)} of {address} was deleted, so its data is lost when the silo stops.",
        $"{path} does not exist.", Remedy));

    public void Start(SiloTasks silo) => silo.Run(RunAsync);

    private static string KindOf(string path) => Path.GetExtension(path) == ".db" ? path : "";

    private static bool IsMissing(string path)
    {
        try
        {
            File.GetAttributes(path);
            return false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure is FileNotFoundException or DirectoryNotFoundException;
        }
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get("search for deleted files");
        string[] missingBefore = [];
        using var timer = new PeriodicTimer(_interval);
        do
        {
            task.Progressed(_interval);
            // One segment stands for all, so that a deleted folder is not reported dozens of times.
            string[] missing = [.. store.ListFiles().Where(IsMissing).DistinctBy(KindOf)];
            // A file is also missing for a moment while a repair replaces it.
            string[] deleted = [.. missing.Intersect(missingBefore)];
            if (store is DataFolder standalone)
                standalone.SegmentLog.RejectAppends(deleted is [var first, ..] ? $"{first} was deleted" : null);
            foreach (string path in deleted.Except(_deleted))
                LogDeletedFile(path, Remedy);
            _deleted = deleted;
            missingBefore = missing;
        }
        while (await timer.WaitForNextTickAsync(cancellationToken));
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "{Path} was deleted, so its data is lost when the silo stops. {Remedy}")]
    private partial void LogDeletedFile(string path, string remedy);
}
