using Coordination.Storage.Backups;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Backups;

/// <summary>What the commands report about a backup.</summary>
internal static class BackupSummary
{
    public static string Text(BackupReader backup) =>
        $"{backup.Counts.Znodes} znodes, {backup.Counts.DataBytes} bytes, zxid {ZnodeText.Hex(backup.Header.State.Zxid)}";

    public static void Write(CommandScope scope, BackupReader backup, string file)
    {
        if (scope.IsJson)
        {
            JsonOutput.Write(Of(backup, file));
            return;
        }
        using var output = StandardOutput.OpenText();
        output.WriteLine(Text(backup));
    }

    public static BackupJson Of(BackupReader backup, string file) => new(
        file, backup.Header.Origin == BackupOrigin.Store ? "silo" : "client",
        ZnodeText.Time(backup.Header.Time.ToUnixTimeMilliseconds()), ZnodeText.Hex(backup.Header.State.Zxid),
        backup.Counts.Znodes, backup.Counts.DataBytes, backup.Counts.Counters, backup.Position, backup.Omission);

    /// <summary>Reports what a backup lacks, after it was read to its end, and returns the exit code.</summary>
    public static int ReportOmission(BackupReader backup)
    {
        if (backup.Omission is not { } omission)
            return ExitCode.Success;
        Messages.Error($"the backup is incomplete: it lacks {omission}. Make another one as the superuser");
        return ExitCode.AccessDenied;
    }
}
