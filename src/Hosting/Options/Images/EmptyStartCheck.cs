using Coordination.Migration.Files;
using Coordination.Storage.Addresses;
using Coordination.Storage.Folders;
using Coordination.Storage.Postgres;

namespace Coordination.Hosting.Options.Images;

/// <summary>Prevents that a ZooKeeper container whose image was merely exchanged becomes a new, empty service.</summary>
/// <param name="container">The variables and folders.</param>
/// <param name="file">The zoo.cfg that applies; null if there is none.</param>
/// <param name="options">The options of a silo that replaces no server.</param>
internal sealed class EmptyStartCheck(Container container, ZooCfg? file, SiloOptions options)
{
    private static string Remedy =>
        $"To take ZooKeeper's place with its data and settings, set {KnownOptions.ReplaceZooKeeper} true, or use 'coordination "
        + $"migrate import': see {ContainerConfiguration.Manual}";

    /// <summary>Outside of our image, it only warns. A server of an ensemble may still join one.</summary>
    /// <exception cref="OptionException">The silo must not start.</exception>
    public async Task RunAsync(Action<string> report, CancellationToken cancellationToken)
    {
        // ZooCfgStart imports that data, or waits for it.
        if (file?.DataDir is { } source && (HasZooKeeperData(source) || HasZooKeeperData(file.DataLogDir ?? source)))
            return;
        string? database = options[KnownOptions.Database];
        if (database is null && Directory.Exists(Path.Join(options.DataDir, ServerFolder.VersionFolder))
            && !DataFolder.HasData(options.DataDir))
        {
            throw new OptionException(
                $"{options.DataDir} has ZooKeeper's data in {ServerFolder.VersionFolder}, so it cannot be the folder of a silo. "
                + Remedy);
        }
        if (options[KnownOptions.IgnoreZooKeeper] || FindSigns() is not { Length: > 0 } signs)
            return;
        bool isEnsemble = database is null && (options[KnownOptions.Ensemble] is not null || file is { ServerCount: > 1 });
        // The folder of a server that has only waited for the others has files, too.
        bool hasData = database is not null
            ? await PostgresDatabase.ExistsAsync(ConnectionStringCheck.ExpectValid(database), options.Cluster, cancellationToken)
            : DataFolder.HasData(options.DataDir) && !(isEnsemble && new FoundingFile(options.DataDir).IsFolderOfEnsemble());
        if (hasData)
            return;
        string advice = $"{Remedy}. For a new service, set {KnownOptions.IgnoreZooKeeper} true";
        if (!container.IsOurImage)
        {
            report($"warning: a new service would begin with an empty tree, although {signs}. {advice}");
            return;
        }
        if (!isEnsemble)
            throw new OptionException($"the silo does not start with an empty tree, because {signs}. {advice}");
        options.Values[KnownOptions.NoFounding.Name] = "true";
        report($"setting {KnownOptions.NoFounding} true, so that no empty ensemble begins, because {signs}. {advice}");
    }

    private string FindSigns()
    {
        var folders = container.Images.SelectMany(static image => image.Folders).Distinct().Where(HasZooKeeperData);
        var variables = EssentialVariables.FindUnreplaced(container, file, options.Values);
        return string.Join(", and ", folders.Take(1).Select(static folder => $"{folder} has ZooKeeper's data")
            .Concat(variables.Select(static found => $"{found.Variable} means {found.Meaning} (here {found.Option})")));
    }

    private bool HasZooKeeperData(string folder)
    {
        try
        {
            return ServerFolder.HasData(folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Our image has none of these folders, so one that it cannot read is the volume of ZooKeeper's user.
            return container.IsOurImage;
        }
    }
}
