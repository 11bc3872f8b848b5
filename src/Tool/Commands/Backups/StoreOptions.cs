using System.CommandLine;

namespace Coordination.Tool.Commands.Backups;

/// <summary>The options that select where a command creates the data of a service.</summary>
internal sealed class StoreOptions(string folderDescription, string databaseDescription)
{
    private const string DefaultCluster = "coordination";

    private readonly Option<string?> _folder = new("--data-dir") { Description = folderDescription, HelpName = "DIR" };
    private readonly Option<string?> _database = new("--database") { Description = databaseDescription, HelpName = "CONNECTION" };
    private readonly Option<string> _cluster = CreateCluster("--cluster", "the name of the cluster in the database");

    public static Option<string> CreateCluster(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "NAME",
        DefaultValueFactory = static _ => DefaultCluster,
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_folder);
        command.Options.Add(_database);
        command.Options.Add(_cluster);
    }

    /// <summary>Reads the options.</summary>
    /// <exception cref="ToolException">Both places are given.</exception>
    public StoreLocation Read(ParseResult arguments)
    {
        string[] folders = arguments.GetValue(_folder) is { } folder ? [folder] : [];
        var location = new StoreLocation(folders, arguments.GetValue(_database), arguments.GetValue(_cluster)!);
        location.Check();
        return location;
    }
}

/// <summary>Data folders, or a cluster in a PostgreSQL database.</summary>
internal sealed record StoreLocation(IReadOnlyList<string> Folders, string? Database, string Cluster)
{
    /// <summary>The only folder, as a target has; otherwise null.</summary>
    public string? Folder => Folders is [var only] ? only : null;

    public bool IsGiven => Folders.Count > 0 || Database is not null;

    /// <summary>Whether a minority of folders suffices, and damaged folders are read as far as possible.</summary>
    public bool AcceptsLoss { get; init; }

    /// <summary>False if the result does not replace the source, so that a minority of an ensemble's folders suffices.</summary>
    public bool NeedsMajority { get; init; } = true;

    /// <summary>False if only the log is read.</summary>
    public bool NeedsCheckpoint { get; init; } = true;

    /// <exception cref="ToolException">Both places are given.</exception>
    public void Check()
    {
        if (Folders.Count > 0 && Database is not null)
            throw new ToolException(ExitCode.Usage, "--data-dir and --database exclude each other");
    }
}
