namespace Coordination.Client.Tests.Documentation;

/// <summary>The C# code of the README.</summary>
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
        string program = code["csharp"].First()
            .Replace("#:project ", $"#:project {RepositoryRoot.Path}/", StringComparison.Ordinal)
            .Replace("127.0.0.1:30000", $"127.0.0.1:{gateway}", StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(machine.Folder, "first.cs"), program);
        string run = code["sh"].Single(static block => block.Contains("first.cs"));
        // The SDK puts what it builds for such a program into this folder.
        string command = $"export XDG_DATA_HOME='{machine.Folder}'\n{run}";
        Assert.EndsWith("running\n", await UserMachine.RunAsync(machine.Folder, command), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Short_examples_are_lines_that_other_tests_run()
    {
        string[] tested =
        [
            "docs/develop/jobs.md", "docs/develop/queues.md", "docs/develop/orleans.md", "docs/start/orleans-cluster.md",
            "src/Orleans/README.md",
        ];
        var pages = await Task.WhenAll(tested.Select(DocumentationPage.ReadCodeAsync));
        string examples = string.Concat(pages.SelectMany(static code => code["csharp"]));
        string[] blocks = [.. (await DocumentationPage.ReadCodeAsync("README.md"))["csharp"].Skip(1)];
        Assert.Equal(3, blocks.Length);
        Assert.All(blocks.SelectMany(static block => block.Split('\n')), line => Assert.Contains(line, examples));
    }
}
