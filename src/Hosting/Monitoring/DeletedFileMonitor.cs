using Coordination.Hosting.Diagnosing;
using Coordination.Inspection.Diagnosing;
using Coordination.Server.Background;
using Coordination.Storage.Sqlite;

namespace Coordination.Hosting.Monitoring;

/// <summary>Reports a deleted log or checkpoint. The silo continues with the open file, whose content is lost when it
/// stops.</summary>
internal sealed partial class DeletedFileMonitor(string folder, BackgroundTasks tasks, ILogger<DeletedFileMonitor> logger) : IChecks
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    private volatile string[] _deleted = [];

    public IEnumerable<Finding> Find(string address) => _deleted.Select(path => Finding.Critical(
        Causes.Damaged, $"The file {Path.GetFileName(path)} of {address} was deleted, so its data is lost when the silo stops.",
        $"{path} does not exist.", RemedyFor(path)));

    public void Start(SiloTasks silo) => silo.Run(RunAsync);

    // A backup opens the checkpoint by its name.
    private static string RemedyFor(string path) =>
        "Do not restart the silo yet. Stop the job that has deleted the file, and save the data with 'coordination "
        + (Path.GetFileName(path) == LogFile.Name ? "backup FILE" : "export / FILE")
        + "'. Then load it into a new folder, or replace this server if the others of its ensemble have their files.";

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
        string[] paths = [Path.Combine(folder, LogFile.Name), Path.Combine(folder, CheckpointFile.Name)];
        string[] missingBefore = [];
        using var timer = new PeriodicTimer(_interval);
        do
        {
            task.Progressed(_interval);
            string[] missing = Array.FindAll(paths, IsMissing);
            // A file is also missing for a moment while a repair replaces it.
            string[] deleted = [.. missing.Intersect(missingBefore)];
            foreach (string path in deleted.Except(_deleted))
                LogDeletedFile(path, RemedyFor(path));
            _deleted = deleted;
            missingBefore = missing;
        }
        while (await timer.WaitForNextTickAsync(cancellationToken));
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "{Path} was deleted, so its data is lost when the silo stops. {Remedy}")]
    private partial void LogDeletedFile(string path, string remedy);
}
