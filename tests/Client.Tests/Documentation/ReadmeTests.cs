namespace Coordination.Client.Tests.Documentation;

/// <summary>The C# code and the Compose commands of the README.</summary>
/// <remarks>tests/Deployment.Tests/Newcomer runs the whole page.</remarks>
[Trait("Length", "long")]
public sealed class ReadmeTests(UserMachine machine) : IClassFixture<UserMachine>
{
    [Fact]
    public async Task Program_runs()
    {
        int gateway = FreePort.Take();
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Arguments = ["--gateway-port", $"{gateway}"] });
        var code = await DocumentationPage.ReadCodeAsync("README.md");
        string program = code["csharp"].Single(IsProgram)
            .Replace("#:project ", $"#:project {RepositoryRoot.Path}/", StringComparison.Ordinal)
            .Replace("127.0.0.1:30000", $"127.0.0.1:{gateway}", StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(machine.Folder, "first.cs"), program);
        string run = code["sh"].Single(static block => block.Contains("first.cs"));
        // The SDK puts what it builds for such a program into this folder.
        string command = $"export XDG_DATA_HOME='{machine.Folder}'\n{run}";
        Assert.EndsWith("version 1\n", await UserMachine.RunAsync(machine.Folder, command), StringComparison.Ordinal);
        string again = command.Replace("dotnet run", "dotnet run --no-build", StringComparison.Ordinal);
        Assert.EndsWith("version 2\n", await UserMachine.RunAsync(machine.Folder, again), StringComparison.Ordinal);
        await using var client = await CoordinationClient.ConnectAsync(silo.HostAndPort);
        Assert.Equal("running", (await client.GetDataAsync("/jobs/clean")).Text);
    }

    [Fact]
    public async Task Short_examples_are_lines_that_other_tests_run()
    {
        string[] tested = ["docs/develop/jobs.md", "docs/develop/orleans.md", "docs/start/tutorial.md"];
        var pages = await Task.WhenAll(tested.Select(DocumentationPage.ReadCodeAsync));
        string examples = string.Concat(pages.SelectMany(static code => code["csharp"]));
        string fragment = Assert.Single(
            (await DocumentationPage.ReadCodeAsync("README.md"))["csharp"], static block => !IsProgram(block));
        Assert.All(fragment.Split('\n'), line => Assert.Contains(line, examples));
    }

    [Fact]
    public async Task Compose_commands_are_those_of_the_manual()
    {
        string manual = string.Concat((await DocumentationPage.ReadCodeAsync("docs/operate/deployment.md"))["sh"]);
        string commands = await DocumentationPage.ReadBlockAsync("README.md", "docker compose");
        Assert.All(commands.Split('\n'), line => Assert.Contains(line.Split('#')[0].TrimEnd(), manual));
    }

    [Fact]
    public async Task Installation_is_that_of_the_manual()
    {
        string manual = await DocumentationPage.ReadBlockAsync("docs/start/install.md", "dotnet tool install");
        string commands = await DocumentationPage.ReadBlockAsync("README.md", "dotnet tool install");
        Assert.All(manual.Split('\n'), line => Assert.Contains(line.Split('#')[0].TrimEnd(), commands));
    }

    private static bool IsProgram(string block) => block.StartsWith("#:project", StringComparison.Ordinal);
}
