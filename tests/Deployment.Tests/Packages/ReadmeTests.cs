using Coordination.Client;

namespace Coordination.Deployment.Tests.Packages;

/// <summary>The first programs of the packages' readmes and of docs/develop/orleans.md, in projects outside the checkout.</summary>
[Trait("Length", "release")]
[Trait("Part", "packages")]
[Collection(PackagesCollection.Name)]
public sealed class ReadmeTests(PackedLibraries packages)
{
    private const string ReleasedCommit = "2a6ad46c";
    private const string ReleasedVersion = "0.8.0";

    private static readonly string[] s_libraries =
    [
        "Client", "Client.DistributedLock", "Client.Hosting", "Client.Orleans", "Client.Quartz", "Client.Quartz4", "Embedded",
        "Grains.Abstractions", "Orleans", "Protocol", "Testing",
    ];

    [Fact]
    public async Task Programs_run_with_packages()
    {
        string folder = await packages.CreateFolderAsync("with-packages");
        string gatewayPort = $"{FreePort.Take()}";
        await using var silo = await StartSiloAsync(gatewayPort);
        var programs = await ReadProgramsAsync();
        await BuildAsync(folder, programs, silo, gatewayPort);
        // A reader runs each of them again.
        foreach (var program in programs.Concat(programs))
            await program.RunAsync(folder);
    }

    [Fact]
    public async Task Programs_that_were_compiled_against_the_last_release_run_with_new_packages()
    {
        string gatewayPort = $"{FreePort.Take()}";
        await using var silo = await StartSiloAsync(gatewayPort);
        var programs = await ReadProgramsAsync();
        string released = await PackReleaseAsync();
        var releasedPrograms = Array.ConvertAll(programs, static program => program with { ChooseVersion = ReleasedVersionOf });
        await BuildAsync(released, releasedPrograms, silo, gatewayPort);
        string upgraded = await packages.CreateFolderAsync("with-upgraded-packages");
        await BuildAsync(upgraded, programs, silo, gatewayPort);

        foreach (var program in programs)
        {
            File.Copy(Path.Combine(released, program.Assembly), Path.Combine(upgraded, program.Assembly), overwrite: true);
            await program.RunAsync(upgraded);
        }
    }

    [Fact]
    public async Task Fragments_compile_with_the_packages_that_their_pages_name()
    {
        string[] fragments = await Task.WhenAll(
            DocumentationPage.ReadBlockAsync("src/Client.Orleans/README.md", "UseAdoNetClustering"),
            DocumentationPage.ReadBlockAsync("docs/develop/orleans.md", "UseCoordinationReminderService()"),
            DocumentationPage.ReadBlockAsync("docs/operate/security.md", "UseTls"),
            DocumentationPage.ReadBlockAsync("src/Orleans.Local/README.md", "AddLocalOrleans"));
        var byIsUsing = string.Concat(fragments).Split('\n').ToLookup(static line => line.Split(' ') is ["using", _]);
        string code = $"""
            using Coordination.Client.Hosting;
            using Microsoft.Extensions.Hosting;
            {string.Join('\n', byIsUsing[true])}
            var builder = Host.CreateApplicationBuilder();
            IClientBuilder orleans = new ClientBuilder(builder.Services, builder.Configuration);
            {string.Join('\n', byIsUsing[false])}
            class SomeGrain;
            """;
        string[] references =
        [
            "Coordination.Orleans", "Microsoft.Orleans.Clustering.AdoNet", "Microsoft.Orleans.Connections.Security",
            "Microsoft.Orleans.Server", "Npgsql", "Orleans.Local",
        ];
        string folder = await packages.CreateFolderAsync("with-fragments");
        await new ReadmeProgram("Fragments", references, code, "").WriteAsync(folder, isClone: false, "2181", "30000");
        Assert.Contains("0 Error(s)", await packages.Machine.RunWithNewPackagesAsync(folder, "dotnet build Fragments"));
    }

    [Fact]
    public async Task Program_runs_with_projects_of_a_clone()
    {
        string folder = Directory.CreateDirectory(Path.Combine(packages.Machine.Folder, "with-projects")).FullName;
        // It has the most references: the client and all projects of the server.
        var program = await ReadmeProgram.ReadAsync("src/Testing/README.md");
        await program.WriteAsync(folder, isClone: true, "", "");
        await UserMachine.RunAsync(folder, $"dotnet build -c {BuiltProgram.Configuration} {program.Name}");
        await program.RunAsync(folder);
    }

    private static string ReleasedVersionOf(string package) =>
        package.StartsWith("Coordination.", StringComparison.Ordinal) ? ReleasedVersion : ReadmeProgram.VersionOf(package);

    private static async Task<TestSilo> StartSiloAsync(string gatewayPort)
    {
        var silo = await TestSilo.StartAsync(new TestSiloOptions { Arguments = ["--gateway-port", gatewayPort] });
        // A reader has run the first program of the README before.
        await using var client = await CoordinationClient.ConnectAsync(silo.ConnectionString);
        await client.EnsurePathAsync("/jobs/report");
        return silo;
    }

    private static async Task<ReadmeProgram[]> ReadProgramsAsync()
    {
        string[] ids = [.. s_libraries.Select(static name => $"Coordination.{name}")];
        var readmes = ids.Select(static id => $"{ReadmeProgram.FolderOf(id)}/README.md");
        var programs = await Task.WhenAll(readmes.Select(static readme => ReadmeProgram.ReadAsync(readme)));
        Assert.Equal(ids, programs.Select(static program => program.Packages[0]));
        return [.. programs, await ReadmeProgram.ReadAsync("docs/develop/orleans.md")];
    }

    // One build is much faster than one for each program.
    private async Task BuildAsync(string folder, ReadmeProgram[] programs, TestSilo silo, string gatewayPort)
    {
        foreach (var program in programs)
            await program.WriteAsync(folder, isClone: false, silo.ConnectionString.Split(':')[1], gatewayPort);
        string projects = string.Concat(
            programs.Select(static program => $"""<Project Path="{program.Name}/{program.Name}.csproj" />"""));
        await File.WriteAllTextAsync(Path.Combine(folder, "programs.slnx"), $"<Solution>{projects}</Solution>");
        await packages.Machine.RunWithNewPackagesAsync(folder, $"dotnet build -c {BuiltProgram.Configuration} programs.slnx");
    }

    // Returns a folder whose projects find only the packages of the release.
    private async Task<string> PackReleaseAsync()
    {
        string source = Directory.CreateDirectory(Path.Combine(packages.Machine.Folder, "released-source")).FullName;
        string feed = Path.Combine(packages.Machine.Folder, "released-packages");
        string projects = string.Concat(s_libraries.Select(static name => $"Coordination.{name}").Select(
            static id => $"""<Project Path="{ReadmeProgram.FolderOf(id)}/{id}.csproj" />"""));
        await File.WriteAllTextAsync(Path.Combine(source, "libraries.slnx"), $"<Solution>{projects}</Solution>");
        await UserMachine.RunAsync(
            source,
            $"""
            git -C '{RepositoryRoot.Path}' archive {ReleasedCommit} | tar -x --exclude global.json
            dotnet pack -c Release -o '{feed}' libraries.slnx -p:BuildProjectReferences=true -p:RunAnalyzers=false \
              -p:ShouldUnsetParentConfigurationAndPlatform=false -p:TreatWarningsAsErrors=false
            """,
            TimeSpan.FromMinutes(15));
        return await packages.CreateFolderAsync("with-released-packages", feed);
    }
}
