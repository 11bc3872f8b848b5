using System.Text.RegularExpressions;
using Coordination.Deployment.Tests.Packages;

namespace Coordination.Deployment.Tests.Newcomer;

/// <summary>The pages of docs/start, and the first steps of two other pages, on a machine that has only the SDK.</summary>
[Trait("Length", "release")]
[Trait("Part", "start")]
[Collection(ExclusiveCollection.Name)]
public sealed partial class StartPagesTests(ITestOutputHelper output)
{
    private const string Started = "Started version";

    [Fact]
    public async Task Every_block_works_in_order()
    {
        Assert.Equal(
            ["concepts.md", "install.md", "tutorial.md"],
            Directory.GetFiles(Path.Combine(RepositoryRoot.Path, "docs", "start")).Select(Path.GetFileName).Order());
        Assert.Equal("mermaid", Assert.Single(await DocumentationPage.ReadCodeAsync("docs/start/concepts.md")).Key);
        await using var machine = new BareMachine(output);
        await machine.BootAsync();
        var shell = new Terminal(machine);

        var install = new PageReader("docs/start/install.md");
        await shell.RunAsync(install.NextCommands(3));
        await ServeBrieflyAsync(await OpenFolderAsync(shell, "first"), install.Inline("coordination serve"));
        string settings = install.Next("xml");
        await ReferenceCloneAsync(await OpenFolderAsync(shell, "referencing"), install.NextCommands(1)[0]);
        await UnpackArchiveAsync(install, shell.Duplicate());
        install.AssertEnd();

        // This section installs curl, with which the test of the tutorial reads the console.
        var cluster = await OpenFolderAsync(shell, "cluster");
        await cluster.SaveAsync("nuget.config", settings);
        await RunOrleansClusterAsync(new PageReader(OrleansClusterTests.Page, "An Orleans cluster without a database"), cluster);

        var tutorial = await OpenFolderAsync(shell, "tutorial");
        await tutorial.SaveAsync("nuget.config", settings);
        await new Tutorial(tutorial).RunAsync();

        var postgres = new PageReader("docs/operate/postgresql.md", "Start the silos");
        await ServeOnPostgresAsync(postgres, await OpenFolderAsync(shell, "postgres"));
    }

    // The new folder is beside the clone.
    private static async Task<Terminal> OpenFolderAsync(Terminal shell, string name)
    {
        var terminal = shell.Duplicate();
        await terminal.RunAsync($"mkdir ~/{name}", $"cd ~/{name}");
        return terminal;
    }

    private static async Task ReferenceCloneAsync(Terminal shell, string command)
    {
        await shell.RunAsync("dotnet new console --no-restore", command);
        Assert.Contains("Coordination.Client.csproj", await shell.RunAsync("cat *.csproj"));
    }

    private static async Task UnpackArchiveAsync(PageReader page, Terminal shell)
    {
        await shell.RunAsync(page.NextCommands(1)[0], "cd release");
        string[] unpack = page.NextCommands(3);
        Assert.EndsWith(".tar.gz: OK\n", await shell.RunAsync(unpack[0]));
        await shell.RunAsync(unpack[1]);
        await ServeBrieflyAsync(shell, unpack[2]);
    }

    private static async Task ServeOnPostgresAsync(PageReader page, Terminal shell)
    {
        await shell.RunAsync("sudo apt-get install postgresql", "sudo service postgresql start");
        await shell.RunAsync(page.NextCommands(2));
        string serve = PackedLibraries.Replace(page.NextCommands(1)[0], "db1,db2", "127.0.0.1");
        await ServeBrieflyAsync(shell, PackedLibraries.Replace(serve, "10.0.0.1", "127.0.0.1"));
        page.AssertEnd();
    }

    // OrleansClusterTests injects the faults of the page's table.
    private static async Task RunOrleansClusterAsync(PageReader page, Terminal shell)
    {
        await shell.RunAsync(page.NextCommands(5));
        await shell.SaveAsync(page.Inline("Program.cs"), page.Next("csharp"));
        await shell.SaveAsync(page.Inline("appsettings.json"), page.Next("json"));
        Assert.Contains(" 0 Warning(s)", await shell.RunAsync(page.NextCommands(1)));

        string run = page.NextCommands(1)[0];
        Terminal[] copies = [shell.Duplicate(), shell.Duplicate(), shell.Duplicate()];
        foreach (var (index, copy) in copies.Index())
        {
            await copy.RunAsync(page.Inline($"n={index + 1}"));
            copy.Start(run);
        }
        foreach (var copy in copies)
            await copy.ExpectAsync("Application started");
        await Wait.UntilAsync(() => copies.Any(static copy => copy.Output.Contains("Report of")), () => copies[0].Output);

        await shell.RunAsync(page.Inline("sudo apt-get install"));
        foreach (string[] example in page.Next("console").Split("$ ")[1..].Select(static text => text.Split('\n', 2)))
        {
            // Without a terminal, curl reports its progress on standard error.
            string response = await shell.RunAsync($"{example[0]} 2>/dev/null");
            Assert.Equal(Reminders().Replace(example[1], ""), Reminders().Replace(response, ""));
        }
        Assert.Equal(3, ServerRow().Count(await shell.RunAsync(page.Inline("coordination ensemble"))));
        Assert.Contains("/report", await shell.RunAsync(page.Inline("coordination jobs")));
        foreach (var copy in copies)
            await copy.InterruptAsync();
        page.AssertEnd();
    }

    private static async Task ServeBrieflyAsync(Terminal shell, string command)
    {
        var silo = shell.Duplicate();
        silo.Start(command);
        await silo.ExpectAsync(Started);
        await shell.RunAsync("coordination create /greeting hello");
        Assert.Equal("greeting\nzookeeper\n", await shell.RunAsync("coordination ls /"));
        await silo.InterruptAsync();
    }

    [GeneratedRegex(@"^ *(\d +)?127\.0\.0\.1:\d+ ", RegexOptions.Multiline)]
    private static partial Regex ServerRow();

    // Their number depends on the time.
    [GeneratedRegex("(?<=\"reminders\":)\\d+")]
    private static partial Regex Reminders();
}
