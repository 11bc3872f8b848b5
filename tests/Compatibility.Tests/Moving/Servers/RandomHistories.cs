using Coordination.Compatibility.Tests.Differential.Generating;
using Coordination.Compatibility.Tests.Differential.Playing;

namespace Coordination.Compatibility.Tests.Moving.Servers;

/// <summary>Fills a server with the random requests of the differential test.</summary>
internal sealed class RandomHistories : IAsyncDisposable
{
    private readonly List<Side> _sides = [];

    /// <summary>Keeps the sessions open for the whole test, so that no ephemeral znode disappears between two dumps.</summary>
    public static SiloOptions WithLongSessions(SiloOptions server) =>
        server with { Arguments = [.. server.Arguments, "--min-session-timeout", "900000", "--max-session-timeout", "900000"] };

    public Task PlayAsync(SiloProcess server, int sequences) => Task.WhenAll(Enumerable.Range(0, sequences).Select(async _ =>
    {
        int seed = _sides.Count + 1;
        string root = $"/root{seed:d4}";
        var side = new Side(server.ClientEndPoint, root);
        _sides.Add(side);
        await using (var client = await RawZooKeeperClient.ConnectAsync(server.ClientEndPoint))
        {
            Assert.True((await client.CreateAsync(root, [])).IsOk);
            await client.CloseSessionAsync();
        }
        // An ensemble of ZooKeeper 3.8.0 never answers a multi with a null path.
        foreach (var step in new SequenceGenerator(seed).Generate().Where(static step => !$"{step}".Contains(PathSource.Null)))
        {
            var failure = await Record.ExceptionAsync(() => side.PlayAsync(step).WaitAsync(Wait.Timeout));
            Assert.True(failure is null, $"seed {seed}, {step}: {failure}");
        }
    }));

    public async ValueTask DisposeAsync()
    {
        foreach (var side in _sides)
            await side.DisposeAsync();
    }
}
