using System.IO.Compression;
using System.Reflection.PortableExecutable;
using System.Xml.Linq;

namespace Coordination.Deployment.Tests.Packages;

/// <summary>The contents of the packages.</summary>
[Trait("Length", "release")]
[Trait("Part", "packages")]
[Collection(PackagesCollection.Name)]
public sealed class PackageTests(PackedLibraries packages)
{
    private static readonly string[] s_serverProjects =
    [
        "Engine", "Storage", "Server", "Grains", "ZooKeeperFrontend", "Consensus", "Ensemble", "Migration", "WebConsole", "Hosting",
    ];

    [Fact]
    public void Packages_have_readme_description_tags_url_and_symbols()
    {
        var files = Directory.GetFiles(packages.Folder);
        string version = typeof(TestSilo).Assembly.GetName().Version!.ToString(3);
        Assert.Equal(
            [
                "Coordination.Client", "Coordination.Client.DistributedLock", "Coordination.Client.Hosting",
                "Coordination.Client.Orleans", "Coordination.Client.Quartz", "Coordination.Client.Quartz4",
                "Coordination.Embedded",
                "Coordination.Grains.Abstractions", "Coordination.Orleans", "Coordination.Protocol", "Coordination.Testing",
                "Coordination.Tool", "Orleans.Local",
            ],
            files.Select(file => Path.GetFileName(file).Replace($".{version}.nupkg", "", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal));
        Assert.All(files, static file =>
        {
            using var package = ZipFile.OpenRead(file);
            var properties = PropertiesOf(package);
            Assert.NotNull(package.GetEntry(properties["readme"].Single()));
            Assert.NotEqual("Package Description", properties["description"].Single());
            string tags = properties["tags"].Single();
            Assert.Contains(' ', tags);
            Assert.True(tags.Contains("zookeeper", StringComparison.Ordinal) || properties["id"].Single() == "Orleans.Local", tags);
            Assert.Equal("Apache-2.0", properties["license"].Single());
            Assert.Equal(PackedLibraries.ProjectUrl, properties["projectUrl"].Single());
            string assembly = properties["id"].Single() == "Coordination.Tool" ? "coordination" : properties["id"].Single();
            Assert.Contains(package.Entries, entry => entry.Name == $"{assembly}.pdb");
        });
    }

    [Fact]
    public void Embedded_package_depends_on_all_packages_of_the_server()
    {
        using var package = ZipFile.OpenRead(Directory.GetFiles(packages.Folder, "Coordination.Embedded.*").Single());
        foreach (string project in s_serverProjects)
            Assert.Contains(package.Entries, entry => entry.FullName == $"lib/net11.0/Coordination.{project}.dll");
        var dependencies = Specification(package).Where(static element => element.Name.LocalName == "dependency")
            .Select(static element => element.Attribute("id")!.Value);
        var references = s_serverProjects.SelectMany(static project =>
            XDocument.Load(Path.Combine(RepositoryRoot.Path, "src", project, $"Coordination.{project}.csproj"))
                .Descendants("PackageReference").Select(static reference => reference.Attribute("Include")!.Value));
        // ASP.NET Core contains the first, and the package itself the second.
        Assert.Empty(references.Except(dependencies).Except(["Microsoft.Extensions.Logging.Abstractions", "SourceGear.sqlite3"]));
    }

    [Theory]
    [InlineData("Coordination.Embedded")]
    [InlineData("Orleans.Local")]
    public void Package_contains_its_own_SQLite(string name)
    {
        using var package = ZipFile.OpenRead(Directory.GetFiles(packages.Folder, $"{name}.*").Single());
        Assert.NotNull(package.GetEntry("runtimes/linux-musl-x64/native/libe_sqlite3_coordination.so"));
        Assert.NotNull(package.GetEntry("runtimes/osx-arm64/native/libe_sqlite3_coordination.dylib"));
        Assert.NotNull(package.GetEntry("runtimes/win-x64/native/e_sqlite3_coordination.dll"));
    }

    [Fact]
    public void Packages_need_no_SQLite_and_only_servers_limit_hooked_ones_to_patches()
    {
        var versions = Directory.GetFiles(packages.Folder).SelectMany(static file =>
        {
            using var package = ZipFile.OpenRead(file);
            bool isClient = ReadmeProgram.OrleansClientPackages.Contains(PropertiesOf(package)["id"].Single());
            return Specification(package).Where(static element => element.Name.LocalName == "dependency")
                .Select(one => (Id: one.Attribute("id")!.Value, Range: one.Attribute("version")!.Value, IsClient: isClient));
        }).ToLookup(static dependency => dependency.Id);
        Assert.DoesNotContain(versions, static package => package.Key.Contains("sqlite", StringComparison.OrdinalIgnoreCase));
        Assert.Equal([false, true], versions["Microsoft.Orleans.Core"].Select(static one => one.IsClient).Distinct().Order());
        Assert.NotEmpty(versions["Npgsql"]);
        foreach (string package in ReadmeProgram.HookedPackages)
        {
            var lowest = Version.Parse(ReadmeProgram.VersionOf(package));
            Assert.All(versions[package], one => Assert.Equal(
                one.IsClient ? $"[{lowest}, {lowest.Major + 1}.0.0)" : $"[{lowest}, {lowest.Major}.{lowest.Minor + 1}.0)",
                one.Range));
        }
    }

    [Fact]
    public void Packages_require_exactly_their_own_version_of_each_other()
    {
        var versions = Directory.GetFiles(packages.Folder).SelectMany(static file =>
        {
            using var package = ZipFile.OpenRead(file);
            return Specification(package).Where(static element => element.Name.LocalName == "dependency"
                && element.Attribute("id")!.Value.StartsWith("Coordination.", StringComparison.Ordinal));
        });
        Assert.Equal(
            [$"[{typeof(TestSilo).Assembly.GetName().Version!.ToString(3)}]"],
            versions.Select(static element => element.Attribute("version")!.Value).Distinct());
    }

    [Fact]
    public void Packages_have_only_portable_assemblies() => Assert.All(Directory.GetFiles(packages.Folder), AssertPortable);

    internal static void AssertPortable(string file)
    {
        using var package = ZipFile.OpenRead(file);
        var assemblies = package.Entries
            .Where(static entry => Path.GetExtension(entry.Name) == ".dll" && !entry.FullName.Contains("/native/")).ToList();
        Assert.NotEmpty(assemblies);
        Assert.All(assemblies, static entry =>
        {
            using var content = entry.Open();
            using var image = new MemoryStream();
            content.CopyTo(image);
            image.Position = 0;
            var headers = new PEHeaders(image);
            // Together, these mean "any processor, and not precompiled".
            Assert.Equal(Machine.I386, headers.CoffHeader.Machine);
            Assert.Equal(CorFlags.ILOnly, headers.CorHeader!.Flags & ~CorFlags.StrongNameSigned);
        });
    }

    private static ILookup<string, string> PropertiesOf(ZipArchive package) =>
        Specification(package).ToLookup(static element => element.Name.LocalName, static element => element.Value);

    private static IEnumerable<XElement> Specification(ZipArchive package)
    {
        var file = package.Entries.Single(static entry => entry.Name.EndsWith(".nuspec", StringComparison.Ordinal));
        using var content = file.Open();
        return XDocument.Load(content).Descendants();
    }
}
