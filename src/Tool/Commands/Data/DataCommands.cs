using System.CommandLine;
using Coordination.Tool.Commands.Data.Copying;
using Coordination.Tool.Commands.Data.Files;
using Coordination.Tool.Commands.Data.Searching;
using Coordination.Tool.Commands.Data.Watching;
using Coordination.Tool.Commands.Past;

namespace Coordination.Tool.Commands.Data;

/// <summary>The commands that search, watch, copy, export and undo subtrees.</summary>
internal static class DataCommands
{
    public static IEnumerable<Command> CreateAll() =>
    [
        FindCommand.Create(),
        GrepCommand.Create(),
        DiskUsageCommand.Create(),
        ExportCommand.Create(),
        ImportCommand.Create(),
        DiffCommand.Create(),
        WatchCommand.Create(),
        HistoryCommand.Create(),
        UndoCommand.Create(),
        CopyCommand.Create(),
        MoveCommand.Create(),
        MirrorCommand.Create(),
    ];
}
