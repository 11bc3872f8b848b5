using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Coordination.Deployment.Tests.Packages;

/// <summary>The first program on a page.</summary>
/// <param name="Name">The name of its project.</param>
/// <param name="Packages">The packages that the page adds.</param>
/// <param name="Code">The program.</param>
/// <param name="Output">What it prints.</param>
internal sealed partial record ReadmeProgram(string Name, IReadOnlyList<string> Packages, string Code, string Output)
{
    private const string ClientPort = "2181";
    private const string GatewayPort = "30000";
    private const string OwnSiloPort = "11200";

    // All projects have the same version.
    private static readonly string s_version = typeof(TestSilo).Assembly.GetName().Version!.ToString(3);

    private static readonly Lazy<Dictionary<string, string>> s_versions = new(static () =>
        XDocument.Load(Path.Combine(RepositoryRoot.Path, "Directory.Packages.props")).Descendants("PackageVersion")
            .Where(static package => package.Attribute("Include") is not null).ToDictionary(
                static package => package.Attribute("Include")!.Value, static package => package.Attribute("Version")!.Value));

    /// <summary>The packages on whose internals we depend, and whose version an application chooses.</summary>
    public static IEnumerable<string> HookedPackages =>
        s_versions.Value.Keys.Where(static package => package.Split('.') is ["Microsoft", "Orleans", ..] or ["Npgsql"]);

    /// <summary>The packages that contain no server, and accept every later minor version of Orleans.</summary>
    public static IReadOnlyList<string> OrleansClientPackages { get; } =
        ["Coordination.Client.Orleans", "Coordination.Grains.Abstractions", "Coordination.Orleans"];

    public Func<string, string> ChooseVersion { get; init; } = VersionOf;

    /// <summary>The compiled program, relative to the folder above its project.</summary>
    public string Assembly => $"{Name}/bin/{BuiltProgram.Configuration}/net11.0/{Name}.dll";

    public static async Task<ReadmeProgram> ReadAsync(string page)
    {
        var code = await DocumentationPage.ReadCodeAsync(page);
        var packages = AddPackage().Matches(string.Concat(code["sh"])).Select(static package => package.Groups[1].Value).ToList();
        // A solution ignores the case of names, and a page can have the name of a folder.
        string name = page.Split('/')[^2..] is [var folder, "README.md"]
            ? folder
            : $"Page.{Path.GetFileNameWithoutExtension(page)}";
        return new ReadmeProgram($"First.{name}", packages, code["csharp"].First(), code["text"].First());
    }

    /// <summary>The version of a package of this repository, or the lowest of one that it uses.</summary>
    public static string VersionOf(string package) =>
        IsOwn(package) ? s_version : s_versions.Value[package].Split(',')[0].Trim('[');

    /// <summary>Writes a project with the program.</summary>
    /// <param name="folder">The folder above the project.</param>
    /// <param name="isClone">Whether the project refers to the projects of this repository instead of the packages.</param>
    /// <param name="clientPort">The port of the silo.</param>
    /// <param name="gatewayPort">Its port for Orleans clients.</param>
    public async Task WriteAsync(string folder, bool isClone, string clientPort, string gatewayPort)
    {
        string project = Directory.CreateDirectory(Path.Combine(folder, Name)).FullName;
        string program = Code.Replace(ClientPort, clientPort, StringComparison.Ordinal)
            .Replace(GatewayPort, gatewayPort, StringComparison.Ordinal)
            .Replace($"siloPort: {OwnSiloPort}", $"siloPort: {FreePort.Take()}", StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(project, "Program.cs"), program);
        // As `dotnet new console` makes it.
        await File.WriteAllTextAsync(
            Path.Combine(project, $"{Name}.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
              </PropertyGroup>
              <ItemGroup>
                {string.Join("\n    ", Packages.Select(package => Reference(package, isClone)))}
              </ItemGroup>
            </Project>
            """);
    }

    /// <summary>Runs the program, which was built, and checks its output.</summary>
    public async Task RunAsync(string folder)
    {
        string output = await UserMachine.RunAsync(folder, $"dotnet {Assembly}");
        // A log can be in between.
        Assert.All(Output.Split('\n'), line => Assert.Contains(line, output, StringComparison.Ordinal));
    }

    /// <summary>Returns the folder of one of our packages, relative to the repository.</summary>
    public static string FolderOf(string package) =>
        package == "Coordination.Orleans" ? "src/Orleans.Providers" : $"src/{package["Coordination.".Length..]}";

    private static bool IsOwn(string package) => package.Split('.') is ["Coordination", ..] or ["Orleans", "Local"];

    private string Reference(string package, bool isClone)
    {
        if (!isClone || !IsOwn(package))
            return $"""<PackageReference Include="{package}" Version="{ChooseVersion(package)}" />""";
        string project = Path.Combine(RepositoryRoot.Path, FolderOf(package), $"{package}.csproj");
        return $"""<ProjectReference Include="{project}" />""";
    }

    [GeneratedRegex("^dotnet add package (\\S+)$", RegexOptions.Multiline)]
    private static partial Regex AddPackage();
}
