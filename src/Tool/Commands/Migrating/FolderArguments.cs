using System.CommandLine;
using Coordination.Migration.Files;

namespace Coordination.Tool.Commands.Migrating;

/// <summary>The arguments that name the folders of stopped ZooKeeper servers.</summary>
internal sealed class FolderArguments(ArgumentArity arity, string name = "DATADIR", string description = FolderArguments.Help)
{
    public const string Help = "dataDir of the stopped ZooKeeper server; for an ensemble, those of a majority";

    private readonly Argument<string[]> _folders = new(name) { Description = description, Arity = arity };

    private readonly Option<string[]> _logFolders = new("--data-log-dir")
    {
        Description = $"dataLogDir of the server, if it has one; once for each {name}",
        HelpName = "DIR",
    };

    public AcceptDataOption AcceptData { get; } = new();

    public void AddTo(Command command)
    {
        command.Arguments.Add(_folders);
        command.Options.Add(_logFolders);
        command.Options.Add(AcceptData);
    }

    public string[] Read(ParseResult arguments) => arguments.GetValue(_folders) ?? [];

    public ServerFolder[] Open(ParseResult arguments)
    {
        string[] folders = Read(arguments);
        string[] logFolders = arguments.GetValue(_logFolders) ?? [];
        if (logFolders.Length > 0 && logFolders.Length != folders.Length)
        {
            throw new ToolException(
                ExitCode.Usage, $"--data-log-dir is given {logFolders.Length} times for {folders.Length} {_folders.Name}");
        }
        ServerFolder[] servers = [.. folders.Select((folder, i) => ServerFolder.Open(folder, logFolders.ElementAtOrDefault(i)))];
        // A server without its logs may be the latest one.
        AcceptData.Check(arguments, servers.Select(static server => server.MissingLog).OfType<string>());
        return servers;
    }
}
