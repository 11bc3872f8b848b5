using System.Diagnostics;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

/// <summary>Data that the first release stored in another folder, because it ignored some settings.</summary>
/// <remarks>An invalid log keeps the silo from starting, and the error shows which folder was opened.</remarks>
public sealed class PreviousDataFolderTests
{
    [SiloTheory(Timeout = 180_000)]
    [InlineData(""" "dataDir": "wanted" """)]
    [InlineData(""" "Coordination": { "data-dir": "wanted" } """)]
    [InlineData(""" "data-dir": "wanted " """)]
    public async Task Data_in_the_previous_folder_is_reported(string setting)
    {
        using var directory = new TemporaryDirectory();
        string former = directory.Combine(setting.Contains("wanted ", StringComparison.Ordinal) ? "wanted " : "data");
        WriteLog(former);
        await File.WriteAllTextAsync(directory.Combine("appsettings.json"), $"{{ {setting} }}");
        string line = await ExpectRejectionAsync(directory);
        Assert.Contains($"selects {directory.Combine("wanted")}, which has no data, but {former} has", line);
        Assert.False(Directory.Exists(directory.Combine("wanted")));

        // The first release did not ignore this form of the option.
        Assert.Contains($"{directory.Combine("new/log.db")} ", await ExpectRejectionAsync(directory, "--data-dir", WriteLog(directory.Combine("new"))));
        WriteLog(directory.Combine("wanted"));
        Assert.Contains($"{directory.Combine("wanted/log.db")} ", await ExpectRejectionAsync(directory));
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Unreachable_database_is_reported_if_a_folder_has_data()
    {
        using var directory = new TemporaryDirectory();
        WriteLog(directory.Combine("data"));
        await File.WriteAllTextAsync(
            directory.Combine("appsettings.json"),
            $$"""{ "Coordination": { "Database": "Host=127.0.0.1;Port={{FreePort.Take()}};Username=nobody" } }""");
        // The silo must check whether the database has data.
        Assert.Contains("cannot be used", await ExpectRejectionAsync(directory));
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Data_in_the_project_folder_is_found_by_dotnet_run()
    {
        using var directory = new TemporaryDirectory();
        string project = $"--project-folder={directory.Combine("project")}";
        WriteLog(directory.Combine("project/data"));
        Assert.Contains($"{directory.Combine("project/data/log.db")} ", await ExpectRejectionAsync(directory, project));
        WriteLog(directory.Combine("data"));
        string line = await ExpectRejectionAsync(directory, project);
        Assert.Contains($"{directory.Combine("data")} and {directory.Combine("project/data")} both have data", line);
    }

    [SiloFact(Timeout = 180_000)]
    [Trait("Length", "long")]
    public async Task Dotnet_run_resolves_paths_from_the_callers_folder()
    {
        using var directory = new TemporaryDirectory();
        WriteLog(directory.Combine("here"));
        string configuration = AppContext.BaseDirectory.Contains("/Release/", StringComparison.Ordinal) ? "Release" : "Debug";
        var run = await ChildProcess.RunAsync(new ProcessStartInfo("dotnet",
            [
                "run", "--no-build", "-c", configuration, "--project", Path.Combine(RepositoryRoot.Path, "src", "Silo"), "--",
                "--client-port", $"{FreePort.Take()}", "--http-port", "0", "--data-dir", "here",
            ])
        {
            WorkingDirectory = directory.Path,
        });
        Assert.Contains($"coordination: {directory.Combine("here/log.db")} ", run.Output);
    }

    private static string WriteLog(string folder)
    {
        Directory.CreateDirectory(folder);
        File.WriteAllText(Path.Combine(folder, "log.db"), "no log");
        return folder;
    }

    private static Task<string> ExpectRejectionAsync(TemporaryDirectory directory, params string[] arguments) =>
        SiloCommand.ExpectRejectionAsync([.. arguments, "--client-port", $"{FreePort.Take()}", "--http-port", "0"], directory.Path);
}
