namespace Coordination.Deployment.Tests.Packages;

/// <summary>The packages of this repository, packed once for all tests by the command in docs/start/install.md.</summary>
public sealed class PackedLibraries : IAsyncLifetime
{
    public const string ProjectUrl = "https://coordination.example.org/";

    /// <summary>The folder of packages that the pages name.</summary>
    public const string PrintedFolder = "/tmp/coordination-packages";

    public UserMachine Machine { get; } = new();

    /// <summary>The folder with the packages.</summary>
    public string Folder => Path.Combine(Machine.Folder, "packages");

    /// <summary>Replaces the folder of packages that the pages name.</summary>
    public string ToActualFolder(string commands) => Replace(commands, PrintedFolder, Folder);

    /// <summary>Creates a folder whose projects find the packages, as docs/start/install.md describes.</summary>
    public async Task<string> CreateFolderAsync(string name, string? feed = null)
    {
        string folder = Directory.CreateDirectory(Path.Combine(Machine.Folder, name)).FullName;
        string settings = (await DocumentationPage.ReadCodeAsync("docs/start/install.md"))["xml"].Single();
        await File.WriteAllTextAsync(Path.Combine(folder, "nuget.config"), Replace(settings, PrintedFolder, feed ?? Folder));
        return folder;
    }

    public static string Replace(string text, string printed, string actual)
    {
        Assert.Contains(printed, text, StringComparison.Ordinal);
        return text.Replace(printed, actual, StringComparison.Ordinal);
    }

    public async ValueTask InitializeAsync()
    {
        var page = await DocumentationPage.ReadCodeAsync("docs/start/install.md");
        string command = ToActualFolder(page["sh"].First());
        // The projects were built with the tests.
        await UserMachine.RunAsync(
            RepositoryRoot.Path,
            Replace(command, "-c Release", $"-c {BuiltProgram.Configuration} --no-build -p:PackageProjectUrl={ProjectUrl}"));
    }

    public ValueTask DisposeAsync()
    {
        Machine.Dispose();
        return ValueTask.CompletedTask;
    }
}

/// <summary>The test classes that share the packages.</summary>
[CollectionDefinition(Name)]
public sealed class PackagesCollection : ICollectionFixture<PackedLibraries>
{
    public const string Name = "packages";
}
