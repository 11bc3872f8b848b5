using System.Text.RegularExpressions;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Observers;
using Orleans;

namespace Coordination.Server.Tests.Documentation;

/// <summary>Compiles and runs the example of src/Grains.Abstractions/README.md, and compares it with the page.</summary>
public sealed partial class ExampleTests
{
    [Fact]
    public async Task Document_contains_example()
    {
        string root = RepositoryRoot.Path;
        string source = await File.ReadAllTextAsync(
            System.IO.Path.Combine(root, "tests", "Server.Tests", "Documentation", "ExampleTests.cs"));
        string document = await File.ReadAllTextAsync(System.IO.Path.Combine(root, "src", "Grains.Abstractions", "README.md"));
        string here = string.Join('\n', Marked().Match(source).Groups[1].Value.Split('\n').Select(static line => line.Trim()));
        string there = Fenced().Match(document).Groups[1].Value;
        Assert.NotEmpty(there);
        Assert.Equal(here, there);
    }

    [Fact]
    public async Task Example_runs()
    {
        using var folder = new TempFolder();
        await using var silo = await SiloInProcess.StartAsync(folder.Path);
        await silo.Znode("/jobs").CreateAsync(new ZnodeCreation(null));
        Assert.Equal(["1"], await RunAsync(silo.Grains, 7, [1], new ZnodeListener()));
    }

    private static async Task<string[]> RunAsync(IGrainFactory client, long id, byte[] data, IZnodeObserver observer)
    {
        // example
        var opening = new SessionOpening(10_000, Credentials: [new Credential("digest", "user:password"u8.ToArray())]);
        var session = await GrainSession.OpenAsync(client, id, opening);

        // The two grains may be on different silos. The session reads its own writes all the same.
        await session.Znode("/jobs/1").CreateAsync(new ZnodeCreation(data, CreateMode.Ephemeral));
        string[] jobs = (await session.Znode("/jobs").GetChildrenAsync()).Names;

        // A read after an event shows what the event reports. Keep references to the session and to the observer.
        await session.Znode("/jobs").SubscribeRecursivelyAsync(observer);

        // Reads from here on show every write that any client has had acknowledged.
        await session.SyncAsync();
        long number = (await session.TakeNumbersAsync("jobs", 1)).First;

        // To be called several times per timeout. Returns false when the session has ended.
        bool isOpen = await session.KeepAliveAsync();
        // end
        Assert.True(isOpen);
        Assert.Equal(0, number);
        return jobs;
    }

    [GeneratedRegex("// example\n(.*?)\n *// end", RegexOptions.Singleline)]
    private static partial Regex Marked();

    [GeneratedRegex("<!-- session -->\n```csharp\n(.*?)\n```", RegexOptions.Singleline)]
    private static partial Regex Fenced();
}
