using System.Text.RegularExpressions;
using Coordination.Deployment.Tests.Packages;

namespace Coordination.Deployment.Tests.Newcomer;

/// <summary>The pages of docs/start, one after the other, on a machine that has only the SDK.</summary>
[Trait("Length", "release")]
[Trait("Part", "start")]
[Collection(PackagesCollection.Name)]
public sealed partial class StartPagesTests(PackedLibraries packages, ITestOutputHelper output)
{
    private const string Started = "Started version";

    [Fact]
    public async Task Every_block_works_in_order()
    {
        Assert.Equal(
            ["concepts.md", "install.md", "modes.md", "orleans-cluster.md", "three-silos.md", "tutorial.md"],
            Directory.GetFiles(Path.Combine(RepositoryRoot.Path, "docs", "start")).Select(Path.GetFileName).Order());
        await using var machine = new BareMachine(output);
        await machine.BootAsync();
        var shell = new Terminal(machine);
        await InstallAsync(new PageReader("docs/start/install.md"), shell);
        foreach (string page in (string[])["docs/start/concepts.md", "docs/start/modes.md"])
            Assert.Equal("mermaid", Assert.Single(await DocumentationPage.ReadCodeAsync(page)).Key);
        // This page installs less than the next one.
        await machine.CopyAsync(packages.Folder, PackedLibraries.PrintedFolder);
        await RunOrleansClusterAsync(new PageReader(OrleansClusterTests.Page), shell.Duplicate());
        var inClone = shell.Duplicate();
        await inClone.RunAsync($"cd {BareMachine.Clone}");
        await new Tutorial(inClone).RunAsync();
        await RunThreeSilosAsync(new PageReader("docs/start/three-silos.md"), shell);
    }

    private static async Task InstallAsync(PageReader page, Terminal shell)
    {
        await shell.RunAsync(page.NextCommands(2));
        string[] unpack = page.NextCommands(4);
        Assert.EndsWith(".tar.gz: OK\n", await shell.RunAsync(unpack[0]));
        await shell.RunAsync(unpack[1..^1]);
        var silo = (await ServeAsync(shell, unpack[^1]))[0];
        Assert.Contains("zookeeper", await shell.RunAsync("coordination ls /"));
        await silo.InterruptAsync();
        page.AssertEnd();
    }

    private static async Task RunThreeSilosAsync(PageReader page, Terminal shell)
    {
        string[] one = page.NextCommands(2);
        var silo = (await ServeAsync(shell, one[0]))[0];
        await shell.RunAsync(one[1]);
        await silo.InterruptAsync();
        await shell.RunAsync(page.NextCommands(1));

        string[] ensemble = page.NextCommands(4), status = page.NextCommands(2), afterKill = page.NextCommands(2);
        await shell.RunAsync(ensemble[..^3]);
        await LoseOneOfThreeAsync(shell.Duplicate(), ensemble[^3..], status, afterKill);

        await shell.RunAsync(page.NextCommands(4));
        string[] database = page.NextCommands(6);
        // The reader's terminal still has the variable of step 3.
        await shell.RunAsync([status[0], .. database[..^3]]);
        await LoseOneOfThreeAsync(shell, database[^3..], status, afterKill);
        page.AssertEnd();
    }

    private static async Task LoseOneOfThreeAsync(Terminal shell, string[] serve, string[] status, string[] afterKill)
    {
        var silos = await ServeAsync(shell, serve);
        Assert.Equal(3, ServerRow().Count(await shell.RunAsync(status)));
        await silos[0].KillAsync();
        Assert.Equal("hello", (await shell.RunAsync(afterKill[0])).Trim());
        await shell.RunAsync(afterKill[1]);
        silos[0].Start(serve[0]);
        await silos[0].ExpectAsync(Started);
        Assert.Equal("again", (await shell.RunAsync("coordination get /greeting --servers 127.0.0.1:2181")).Trim());
        foreach (var silo in silos)
            await silo.InterruptAsync();
    }

    // OrleansClusterTests injects the faults of the page's table.
    private static async Task RunOrleansClusterAsync(PageReader page, Terminal shell)
    {
        await shell.RunAsync("mkdir ~/empty", "cd ~/empty");
        await shell.SaveAsync("nuget.config", (await DocumentationPage.ReadCodeAsync("docs/develop/client.md"))["xml"].Single());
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

    // Starts each command in a terminal of its own, and waits for all.
    private static async Task<Terminal[]> ServeAsync(Terminal shell, params string[] commands)
    {
        Terminal[] silos = [.. commands.Select(_ => shell.Duplicate())];
        foreach (var (silo, command) in silos.Zip(commands))
            silo.Start(command);
        await Task.WhenAll(silos.Select(static silo => silo.ExpectAsync(Started)));
        return silos;
    }

    [GeneratedRegex(@"^ *(\d +)?127\.0\.0\.1:\d+ ", RegexOptions.Multiline)]
    private static partial Regex ServerRow();

    // Their number depends on the time.
    [GeneratedRegex("(?<=\"reminders\":)\\d+")]
    private static partial Regex Reminders();
}
