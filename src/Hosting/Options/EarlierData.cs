using Coordination.Storage.Addresses;
using Coordination.Storage.Folders;
using Coordination.Storage.Postgres;

namespace Coordination.Hosting.Options;

/// <summary>Finds data that the first release stored at another place with the same settings.</summary>
internal static class EarlierData
{
    /// <summary>Prevents a start without the existing data.</summary>
    /// <returns>The options, with the folder that contains the data.</returns>
    /// <exception cref="OptionException">A setting that the first release ignored selects a place without data, but the place
    /// that the first release used has data.</exception>
    public static async Task<SiloOptions> FindAsync(
        SiloOptions options, OptionSources sources, CancellationToken cancellationToken)
    {
        if (options[KnownOptions.Database] is null)
            options = options with { DataDir = Find(options.DataDir, sources.ProjectFolder, isOnlyOne: true) };
        var selected = new Place(options[KnownOptions.Database], options.Cluster, options.DataDir);
        var first = new Place(
            First(KnownOptions.Database),
            First(KnownOptions.Cluster) ?? SiloOptions.DefaultCluster,
            Find(First(KnownOptions.DataDir) ?? SiloOptions.DefaultDataDir, sources.ProjectFolder, isOnlyOne: false));
        if (selected == first || await selected.HasDataAsync(cancellationToken) || !await first.HasDataAsync(cancellationToken))
            return options;
        var option = options[KnownOptions.Database] is null ? KnownOptions.DataDir
            : options[KnownOptions.Database] == first.Database ? KnownOptions.Cluster
            : KnownOptions.Database;
        throw new OptionException(
            $"{sources.Origins[option.Name]} selects {selected}, which has no data, but {first} has: earlier versions ignored this setting. "
            + $"Move the data or remove the setting; to start without the data, set {option} on the command line");

        string? First(Option option) => sources.FirstRelease.GetValueOrDefault(option.Name) is { Length: > 0 } value ? value : null;
    }

    // With dotnet run, relative paths of the first release were relative to the project's folder.
    private static string Find(string path, string? projectFolder, bool isOnlyOne)
    {
        string here = Path.GetFullPath(path);
        string there = Path.GetFullPath(path, projectFolder ?? Environment.CurrentDirectory);
        if (there == here || !DataFolder.HasData(there))
            return here;
        if (isOnlyOne && DataFolder.HasData(here))
        {
            throw new OptionException(
                $"{here} and {there} both have data, and earlier versions used the latter with dotnet run. "
                + "Select one of them by its full path with --data-dir");
        }
        return there;
    }

    /// <summary>A schema in a database, or a folder.</summary>
    private sealed record Place(string? Database, string Cluster, string Folder)
    {
        public bool Equals(Place? other) =>
            other is not null && Database == other.Database
            && (Database is null ? Folder == other.Folder : Cluster == other.Cluster);

        public override int GetHashCode() => HashCode.Combine(Database, Database is null ? Folder : Cluster);

        public async Task<bool> HasDataAsync(CancellationToken cancellationToken) => Database is null
            ? DataFolder.HasData(Folder)
            : await PostgresDatabase.ExistsAsync(ConnectionStringCheck.ExpectValid(Database), Cluster, cancellationToken);

        public override string ToString() => Database is null ? Folder : $"the schema {Cluster} of the database";
    }
}
