using Coordination.Storage.Backups;

namespace Coordination.Tool.Commands.Backups;

/// <summary>A backup that a command reads from a file or from standard input.</summary>
internal sealed class BackupInput : IDisposable
{
    public const string StandardInput = "-";

    private readonly Stream _stream;

    private BackupInput(Stream stream, BackupReader backup)
    {
        _stream = stream;
        Backup = backup;
    }

    public BackupReader Backup { get; }

    public static async Task<BackupInput> OpenAsync(string name, CancellationToken cancellationToken)
    {
        var stream = name == StandardInput
            ? ToolHost.Current.OpenStandardInput()
            : new FileStream(name, FileMode.Open, FileAccess.Read);
        try
        {
            string shown = name == StandardInput ? "standard input" : name;
            return new BackupInput(stream, await BackupReader.OpenAsync(stream, shown, cancellationToken));
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    public void Dispose()
    {
        Backup.Dispose();
        _stream.Dispose();
    }
}
