namespace Coordination.Client.Tests.Documentation;

/// <summary>The C# program and the test command of the README files, as a new user runs them.</summary>
/// <remarks>tests/ForeignClients.Tests/Kazoo runs the Python program and the command that starts a silo.</remarks>
[Trait("Length", "long")]
[Collection(ServersCollection.Name)]
public sealed class ReadmeTests(Servers servers, UserMachine machine) : IClassFixture<UserMachine>
{
    [Fact]
    public async Task Program_runs()
    {
        var code = await DocumentationPage.ReadCodeAsync("README.md");
        var translation = await DocumentationPage.ReadCodeAsync("README.zh-CN.md");
        Assert.Equal(code["csharp"], translation["csharp"]);
        string program = code["csharp"].First()
            .Replace("#:project ", $"#:project {RepositoryRoot.Path}/", StringComparison.Ordinal)
            .Replace("127.0.0.1:2181", servers[ServerKind.Silo].HostAndPort, StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(machine.Folder, "first.cs"), program);
        string run = code["sh"].Single(static block => block.Contains("first.cs"));
        // The SDK puts what it builds for such a program into this folder.
        string command = $"export XDG_DATA_HOME='{machine.Folder}'\n{run}";
        Assert.EndsWith("running\n", await UserMachine.RunAsync(machine.Folder, command), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("README.md")]
    [InlineData("README.zh-CN.md")]
    public async Task Short_examples_are_lines_that_other_tests_run(string page)
    {
        string[] tested =
        [
            "docs/develop/jobs.md", "docs/develop/queues.md", "docs/develop/orleans.md", "docs/start/orleans-cluster.md",
            "src/Orleans/README.md", "docs/migrate/moving.md", "docs/operate/backup.md", "docs/reference/cli.md",
        ];
        var pages = await Task.WhenAll(tested.Select(DocumentationPage.ReadCodeAsync));
        string examples = string.Concat(pages.SelectMany(static code => code["csharp"].Concat(code["console"])));
        var readme = await DocumentationPage.ReadCodeAsync(page);
        string[] blocks = [.. readme["csharp"].Skip(1), .. readme["sh"].Where(static block => block.StartsWith("coordination "))];
        Assert.Equal(5, blocks.Length);
        Assert.All(blocks.SelectMany(static block => block.Split('\n')), line => Assert.Contains(line, examples));
    }

    [Fact]
    public async Task Test_command_finds_the_tests()
    {
        string command = await ReadTestCommandAsync("README.md");
        Assert.Equal(command, await ReadTestCommandAsync("README.zh-CN.md"));
        Assert.StartsWith("dotnet test ", command, StringComparison.Ordinal);
        // One project, because a list of all tests takes a minute.
        string tests = await UserMachine.RunAsync(
            RepositoryRoot.Path, $"{command} --no-build --list-tests tests/Client.Tests");
        Assert.Contains(nameof(PageTests.Index_lists_every_page), tests, StringComparison.Ordinal);
    }

    private static async Task<string> ReadTestCommandAsync(string page)
    {
        var code = await DocumentationPage.ReadCodeAsync(page);
        return code["sh"].First().Split('\n')[1].Split('#')[0].TrimEnd();
    }
}
