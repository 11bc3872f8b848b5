using System.CommandLine;
using Coordination.Protocol;
using Coordination.Storage;
using Coordination.Storage.Disks;

namespace Coordination.Tool.Commands.Backups;

/// <summary>What the commands for backups of the whole service have in common.</summary>
internal static class BackupCommands
{
    /// <summary>Gives a command its action. Failures of data folders and databases become messages, too.</summary>
    /// <remarks>The assemblies of the server are loaded only when the action runs, so that other commands start faster.</remarks>
    public static void SetAction(Command command, Func<CommandScope, Task<int>> run) => CommandScope.SetAction(command, async scope =>
    {
        try
        {
            return await run(scope);
        }
        catch (Exception e) when (e is DataFolderException or DatabaseException or LogCorruptException or LogUnavailableException
            or LogHistoryChangedException or LogOutcomeUnknownException or MalformedRecordException)
        {
            throw new ToolException(ExitCode.Failure, FullVolume.Explain(e));
        }
    });
}
