using System.Text.RegularExpressions;
using Coordination.Client;

namespace Coordination.Deployment.Tests.Newcomer;

/// <summary>The README from top to bottom, on a machine that has only the SDK.</summary>
[Trait("Length", "release")]
[Trait("Part", "readme")]
[Collection(ExclusiveCollection.Name)]
public sealed partial class ReadmePageTests(ITestOutputHelper output)
{
    private const string Started = "Started version";

    private readonly PageReader _page = new("README.md");

    [Fact]
    public async Task Every_block_works_in_order()
    {
        await using var machine = new BareMachine(output);
        await using var zooKeeper = await RunZooKeeperAsync();
        await machine.BootAsync();
        Terminal server = new(machine), shell = new(machine);
        Assert.NotEqual("0\n", await shell.RunAsync("id -u"));
        Assert.Empty(await shell.RunAsync("! type -P sudo java python3 psql gcc git curl"));

        string[] main = _page.NextCommands(3);
        server.Start(main[0]);
        await server.ExpectAsync(Started, BareMachine.Timeout);
        await shell.RunAsync(main[1]);
        await TestAsync(shell, main[2]);
        Assert.Equal("running\n", await RunProgramAsync(shell, "python", _page.Inline("first.py"), commands: 2));
        Assert.Equal("version 1\n", await RunProgramAsync(shell, "csharp", _page.Inline("first.cs"), commands: 1));
        // ReadmeTests in Client.Tests compare the scheduler's lines and the Compose commands with pages that other tests run.
        _page.Next("csharp");

        Assert.Contains("zookeeper", await shell.RunAsync(_page.NextCommands(4)));

        await machine.CopyAsync(zooKeeper.DataDirectory, $"{BareMachine.Clone}/zookeeper");
        var replaced = shell.Duplicate();
        await replaced.RunAsync("cd zookeeper", "sed -i \"s|^dataDir=.*|dataDir=$PWD|\" zoo.cfg");
        string[] replacing = _page.NextCommands(2);
        await replaced.RunAsync(replacing[0]);
        replaced.Start(replacing[1]);
        await replaced.ExpectAsync(Started, BareMachine.Timeout);
        Assert.Equal("from ZooKeeper", (await shell.RunAsync($"coordination get /old --servers {zooKeeper.HostAndPort}")).Trim());
        await replaced.InterruptAsync();

        Assert.All(_page.NextCommands(3), static command => Assert.StartsWith("docker compose ", command));
        _page.Next("mermaid");

        await OperateAsync(shell);
        _page.AssertEnd();

        // The option that the text names.
        await server.InterruptAsync();
        server.Start($"{main[0]} -- {_page.Inline("--client-address")}");
        await server.ExpectAsync(Started, BareMachine.Timeout);
        Assert.Equal("host=db1", (await shell.RunAsync("coordination get /shop/db --servers 127.0.0.2:2181")).Trim());
    }

    // The reader's ZooKeeper has run elsewhere, so the machine gets no Java.
    private static async Task<SiloProcess> RunZooKeeperAsync()
    {
        var zooKeeper = await SiloProcess.StartAsync(
            new SiloOptions { Command = ApacheZooKeeper.Command, TickTime = TimeSpan.FromSeconds(2) });
        try
        {
            await using var client = await CoordinationClient.ConnectAsync(zooKeeper.HostAndPort);
            await client.CreateAsync("/old", "from ZooKeeper"u8.ToArray());
        }
        finally
        {
            await zooKeeper.KillAsync();
        }
        return zooKeeper;
    }

    private async Task TestAsync(Terminal shell, string command)
    {
        const string ListSilo = "find src/Silo/bin -type f -printf '%p %C@\\n' | sort";
        string files = await shell.RunAsync(ListSilo);
        string results = await shell.RunAsync(command);
        output.WriteLine(results);
        string projects = await shell.RunAsync($"cat {command.Split(' ')[^1]}");
        Assert.NotEmpty(CleanResult().Matches(results));
        Assert.Equal(projects.AsSpan().Count(".Tests.csproj"), CleanResult().Count(results));
        Assert.Equal(files, await shell.RunAsync(ListSilo));
    }

    private async Task<string> RunProgramAsync(Terminal shell, string language, string file, int commands)
    {
        await shell.SaveAsync(file, _page.Next(language));
        return await shell.RunAsync(_page.NextCommands(commands));
    }

    private async Task OperateAsync(Terminal shell)
    {
        string[] commands = _page.NextCommands(5);
        Assert.Contains("standalone", await shell.RunAsync(commands[0]));
        await shell.RunAsync(commands[1..^1]);
        Assert.Equal("hello\njobs\nlocks\nworkers\nzookeeper\n", await shell.RunAsync("coordination ls /"));
        await shell.RunAsync(commands[^1]);
        Assert.Equal("host=db1", (await shell.RunAsync("coordination get /shop/db")).Trim());
        Assert.StartsWith("HTTP/1.1 401", await BrowseAsync(shell, "GET /"));
        var link = new Uri((await shell.RunAsync($"{_page.Inline("coordination console-link")} 2>/dev/null")).Trim());
        string cookie = Cookie().Match(await BrowseAsync(shell, $"GET {link.PathAndQuery}")).Value;
        Assert.Matches("(?s)^HTTP/1.1 200.*shop", await BrowseAsync(shell, "GET /", cookie));
        Assert.StartsWith("HTTP/1.1 201", await BrowseAsync(shell, "PUT /api/v1/znodes/changed", cookie));
    }

    // The machine has no browser.
    private static Task<string> BrowseAsync(Terminal shell, string request, string cookie = "Cookie: none")
    {
        string headers = $@"Host: localhost:8080\r\n{cookie}\r\nContent-Length: 0\r\nConnection: close\r\n";
        return shell.RunAsync($@"exec 3<>/dev/tcp/localhost/8080; printf '{request} HTTP/1.1\r\n{headers}\r\n' >&3; cat <&3");
    }

    [GeneratedRegex("Cookie: [^;]+")]
    private static partial Regex Cookie();

    [GeneratedRegex(@"Passed! +- Failed: +0, Passed: +[1-9]\d*, Skipped: +0,")]
    private static partial Regex CleanResult();
}
