using System.Diagnostics;
using System.Formats.Tar;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;

namespace Coordination.Cluster.Tests.Upgrading;

/// <summary>Builds the programs of a commit from the repository's history, once for all clones and runs of a user.</summary>
internal static class ReleasedBuild
{
    internal const string SiloProject = "src/Silo";
    internal const string ToolProject = "src/Tool";
    internal const string ClientProject = "tests/Cluster.OrleansClient";

    // ReadyToRun compiles only the release's own assemblies: see UseCompiledLibraries.
    private const string Targets = """
        <Project>
          <Target Name="LeaveOutPackages" AfterTargets="FindReadyToRunInputs">
            <ItemGroup>
              <ReadyToRunInput Remove="@(RuntimeCopyLocalItems)" />
            </ItemGroup>
          </Target>
        </Project>
        """;

    // Other nodes of MSBuild would keep running with an open output pipe.
    private static readonly string[] s_options =
    [
        "-c", "Release", "-m:1", "-p:ShouldUnsetParentConfigurationAndPlatform=false", "-p:OrleansRuntime=packages",
        "-p:UseSharedCompilation=true", "-p:RunAnalyzers=false", "-p:EnforceCodeStyleInBuild=false",
        "-p:GenerateDocumentationFile=false", "-p:CompileReadyToRun=true", "-p:NuGetAudit=false",
        "-p:SatelliteResourceLanguages=en",
        // A release can be written for an earlier .NET. It is built for that version, and runs on the present runtime.
        "-p:TreatWarningsAsErrors=false", "-p:RollForward=Major",
    ];

    private static readonly TimeSpan s_maxBuild = TimeSpan.FromMinutes(20);

    private static string UserCache => Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } folder
        ? folder
        : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache");

    /// <summary>Returns a folder that has the output of each project, under the project's path.</summary>
    internal static async Task<string> GetAsync(string commit, params string[] projects)
    {
        string[] client = Directory.GetFiles(Path.Combine(RepositoryRoot.Path, ClientProject));
        Array.Sort(client, StringComparer.Ordinal);
        string cache = Directory.CreateDirectory(Path.Combine(UserCache, "coordination-tests", "releases")).FullName;
        string final = Path.Combine(cache, $"{commit[..8]}-{await HashAsync(client, projects)}");
        using var held = await FileLock.TakeAsync($"{final}.lock", 2 * s_maxBuild);
        if (Directory.Exists(final))
            return final;
        var (exitCode, error) = await ChildProcess.RunAsync(
            new ProcessStartInfo("git", ["-C", RepositoryRoot.Path, "cat-file", "-e", $"{commit}^{{commit}}"]), "git");
        SkipException.ThrowIf(exitCode != 0, $"the history has no commit {commit[..7]} to build: {error.Trim()}");

        // Only a complete build gets the final name, whatever interrupts it.
        string source = $"{final}.building";
        if (Directory.Exists(source))
            Directory.Delete(source, recursive: true);
        await ExtractAsync(commit, source, client);
        await CompileAsync(source, projects);
        string programs = Path.Combine(source, "programs");
        foreach (string project in projects)
        {
            string output = Path.Combine(programs, project);
            Directory.CreateDirectory(Path.GetDirectoryName(output)!);
            Directory.Move(Directory.GetDirectories(Path.Combine(source, project, "bin", "packages", "Release")).Single(), output);
            UseCompiledLibraries(output);
        }

        Directory.Move(programs, final);
        Directory.Delete(source, recursive: true);
        return final;
    }

    private static async Task ExtractAsync(string commit, string folder, string[] client)
    {
        Directory.CreateDirectory(Path.Combine(folder, ClientProject));
        string archive = Path.Combine(folder, "source.tar");
        await RunAsync(
            new ProcessStartInfo("git", ["archive", "--output", archive, commit]) { WorkingDirectory = RepositoryRoot.Path });
        await TarFile.ExtractToDirectoryAsync(archive, folder, overwriteFiles: false);
        File.Delete(Path.Combine(folder, "global.json"));
        foreach (string file in client)
            File.Copy(file, Path.Combine(folder, ClientProject, Path.GetFileName(file)), overwrite: true);
    }

    // With a solution, the projects that both programs need are restored and evaluated once.
    private static async Task CompileAsync(string folder, string[] projects)
    {
        var files = projects.SelectMany(project => Directory.GetFiles(Path.Combine(folder, project), "*.csproj"));
        var solution = new XElement(
            "Solution", files.Select(file => new XElement("Project", new XAttribute("Path", Path.GetRelativePath(folder, file)))));
        await File.WriteAllTextAsync(Path.Combine(folder, "Programs.slnx"), solution.ToString());
        string targets = Path.Combine(folder, "Programs.targets");
        await File.WriteAllTextAsync(targets, Targets);
        var build = BuiltProgram.StartInfo("build");
        build.WorkingDirectory = folder;
        foreach (string argument in (string[])["Programs.slnx", $"-p:CustomAfterMicrosoftCommonTargets={targets}", .. s_options])
            build.ArgumentList.Add(argument);
        await RunAsync(build);
    }

    // Today's silo has many of the same packages, compiled ahead of time. They start with less CPU time.
    private static void UseCompiledLibraries(string output)
    {
        string current = Path.GetDirectoryName(BuiltProgram.Find(SiloProject, "Coordination.Silo"))!;
        foreach (string file in Directory.GetFiles(output, "*.dll"))
        {
            string compiled = Path.Combine(current, Path.GetFileName(file));
            if (File.Exists(compiled) && ModuleIdOf(compiled) == ModuleIdOf(file))
                File.Copy(compiled, file, overwrite: true);
        }
    }

    // The id is different for each build of different sources.
    private static Guid ModuleIdOf(string assembly)
    {
        using var reader = new PEReader(File.OpenRead(assembly));
        var metadata = reader.GetMetadataReader();
        return metadata.GetGuid(metadata.GetModuleDefinition().Mvid);
    }

    private static Task RunAsync(ProcessStartInfo command) => ClientProgram.RunAsync(command, command.FileName, s_maxBuild);

    private static async Task<string> HashAsync(string[] files, string[] projects)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(Encoding.UTF8.GetBytes(string.Join(' ', projects.Concat(s_options).Append(Targets))));
        foreach (string file in files)
            hash.AppendData(await File.ReadAllBytesAsync(file));
        return Convert.ToHexStringLower(hash.GetHashAndReset())[..8];
    }
}
