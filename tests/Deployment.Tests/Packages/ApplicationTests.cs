namespace Coordination.Deployment.Tests.Packages;

/// <summary>Our packages in applications that choose their own dependencies.</summary>
[Trait("Length", "release")]
[Trait("Part", "dependencies")]
[Collection(PackagesCollection.Name)]
public sealed class ApplicationTests(PackedLibraries packages, ITestOutputHelper log)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(10);

    [Theory]
    [InlineData("SQLite3MC.PCLRaw.bundle", "library: sqlite3mc\nencrypted: True")]
    [InlineData("SQLitePCLRaw.bundle_e_sqlite3", "library: e_sqlite3\nencrypted: False")]
    public async Task Application_keeps_its_own_SQLite(string bundle, string expected)
    {
        string output = await RunAsync(
            "OwnSqlite", ["Coordination.Testing", "Orleans.Local", "Microsoft.Data.Sqlite.Core", bundle],
            "dotnet publish --use-current-runtime -o out && out/OwnSqlite");

        Assert.Contains($"unused: True\n{expected}", output);
    }

    [Fact]
    public async Task Test_silo_does_not_count_the_heap_of_the_tests() => Assert.Contains(
        "written beside 1792 MB",
        await RunAsync(
            "FullHeap", ["Coordination.Testing"], "dotnet build -o out && DOTNET_GCHeapHardLimit=80000000 out/FullHeap"));

    [Fact]
    public async Task Hooks_work_with_the_newest_allowed_versions()
    {
        await using var database = await PostgresServer.StartAsync();
        string[] own = ["Coordination.Embedded", "Coordination.Client.Orleans", "Coordination.Orleans", "Orleans.Local"];

        string output = await RunAsync(
            "AllHooks", [.. own, .. ReadmeProgram.HookedPackages],
            $"""
            dotnet build -o out
            dotnet list package --no-restore
            out/AllHooks '{database.ConnectionString}' {FreePort.Take()} {FreePort.Take()} {FreePort.Take()}
            """);

        Assert.Contains("served with DataDir\nserved with Database", output);
    }

    [Fact]
    public async Task Packages_without_a_server_work_with_the_newest_minor_version_of_Orleans()
    {
        string folder = await packages.CreateFolderAsync("newest-orleans");
        string gatewayPort = $"{FreePort.Take()}";
        await using var silo = await TestSilo.StartAsync(new TestSiloOptions { Arguments = ["--gateway-port", gatewayPort] });
        var orleans = ReadmeProgram.HookedPackages.Where(static package => package != "Npgsql").ToList();
        foreach (string package in ReadmeProgram.OrleansClientPackages)
        {
            var program = await ReadmeProgram.ReadAsync($"{ReadmeProgram.FolderOf(package)}/README.md");
            program = program with
            {
                Packages = [.. program.Packages.Union(orleans)],
                ChooseVersion = name => orleans.Contains(name)
                    ? $"{Version.Parse(ReadmeProgram.VersionOf(name)).Major}.*" : ReadmeProgram.VersionOf(name),
            };
            await program.WriteAsync(folder, isClone: false, silo.ConnectionString.Split(':')[1], gatewayPort);
            // NuGet only warns about a version outside a range.
            string build = $"dotnet build -c {BuiltProgram.Configuration} -warnaserror:NU1608 && dotnet list package --no-restore";
            log.WriteLine(await packages.Machine.RunWithNewPackagesAsync(Path.Combine(folder, program.Name), build, s_timeout));
            await program.RunAsync(folder);
        }
    }

    // NuGet takes the lowest version of a range, unless that floats.
    private static string NewestVersionOf(string package) => ReadmeProgram.HookedPackages.Contains(package)
        ? $"{Version.Parse(ReadmeProgram.VersionOf(package)).ToString(2)}.*"
        : ReadmeProgram.VersionOf(package);

    private async Task<string> RunAsync(string name, string[] references, string commands)
    {
        string folder = await packages.CreateFolderAsync($"{name}-{references[^1]}");
        string code = await File.ReadAllTextAsync($"{RepositoryRoot.Path}/tests/Deployment.Tests/Packages/Programs/{name}.cs");
        var program = new ReadmeProgram(name, references, code, Output: "") { ChooseVersion = NewestVersionOf };
        await program.WriteAsync(folder, isClone: false, clientPort: "", gatewayPort: "");
        string output = await packages.Machine.RunWithNewPackagesAsync(Path.Combine(folder, name), commands, s_timeout);
        log.WriteLine(output);
        return output;
    }
}
