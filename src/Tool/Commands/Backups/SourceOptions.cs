using System.CommandLine;

namespace Coordination.Tool.Commands.Backups;

/// <summary>The options that select the stored data which a command reads.</summary>
internal sealed class SourceOptions(string folderDescription)
{
    private readonly Option<string[]> _folders = new("--data-dir")
    {
        Description = $"{folderDescription}; repeat it for the servers of an ensemble",
        HelpName = "DIR",
    };

    private readonly Option<string?> _database =
        new("--database") { Description = "read this PostgreSQL database instead", HelpName = "CONNECTION" };
    private readonly Option<string> _cluster = StoreOptions.CreateCluster("--cluster", "the name of the cluster in the database");
    private readonly AcceptLossOption _acceptsLoss = new();

    public void AddTo(Command command)
    {
        command.Options.Add(_folders);
        command.Options.Add(_database);
        command.Options.Add(_cluster);
        command.Options.Add(_acceptsLoss);
    }

    /// <exception cref="ToolException">The options contradict each other.</exception>
    public StoreLocation Read(ParseResult arguments)
    {
        string[] folders = arguments.GetValue(_folders) ?? [];
        var location = new StoreLocation(folders, arguments.GetValue(_database), arguments.GetValue(_cluster)!)
        {
            AcceptsLoss = arguments.GetValue(_acceptsLoss),
        };
        location.Check();
        if (location.AcceptsLoss && folders.Length == 0)
            throw new ToolException(ExitCode.Usage, "--accept-loss needs --data-dir");
        return location;
    }
}
