using Coordination.Hosting.Options;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Folders;

namespace Coordination.Hosting.Modes;

/// <summary>The place into which a mode imports the data of ZooKeeper.</summary>
/// <param name="HasDataAsync">Whether the silo has data already.</param>
/// <param name="OpenAsync">Opens that data, without other servers.</param>
/// <param name="RestoreAsync">Creates the data.</param>
/// <param name="Remedy">How the operator replaces an outdated copy.</param>
internal sealed record ImportTarget(
    Func<CancellationToken, Task<bool>> HasDataAsync, Func<CancellationToken, Task<IDataStore>> OpenAsync,
    Func<RestoredContent, CancellationToken, Task> RestoreAsync, string Remedy)
{
    /// <summary>The folder that the silo writes; null if there is none.</summary>
    public string? Folder { get; init; }

    /// <summary>Whether the operator imports into one server, from which the others receive the data.</summary>
    public bool ReceivesDataFromPeers { get; init; }

    public static ImportTarget OfFolder(SiloOptions options, Func<CancellationToken, Task<IDataStore>> open) => new(
        _ => Task.FromResult(DataFolder.HasData(options.DataDir) && !FolderRestore.IsInterrupted(options.DataDir)), open,
        (content, token) => FolderRestore.RunAsync(options.DataDir, content, token),
        $"import its data into an empty folder in place of {options.DataDir}")
    {
        Folder = options.DataDir,
    };
}
