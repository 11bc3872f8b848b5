using System.Runtime.CompilerServices;
using Coordination.Client.Connecting;

namespace Coordination.Client.Tests.Sessions;

/// <summary>A connection after 2^31 requests.</summary>
public sealed class XidLimitTests(Servers servers) : ClientTest(servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.Grains)]
    public async Task Requests_continue_after_the_largest_xid(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        string path = (await client.CreateAsync(NewPath())).Path;
        var connection = RequestsOf(client).Connection!;
        LastXidOf(connection) = int.MaxValue - 2;

        var stats = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => client.SetDataAsync(path, "data").AsTask()));

        Assert.Equal([1, 2, 3, 4], stats.Select(static stat => stat.Version));
        Assert.Same(connection, RequestsOf(client).Connection);
        Assert.InRange(LastXidOf(connection), 2, 10);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Unanswered_writes_around_the_largest_xid_are_applied_once(ServerKind kind)
    {
        await using var network = Network(kind);
        await using var client = await ConnectAsync(Options(network));
        await using var reader = await ConnectAsync(kind);
        string path = (await client.CreateAsync(NewPath())).Path;
        LastXidOf(RequestsOf(client).Connection!) = int.MaxValue - 1;
        network.SilenceAnswers();
        Task writes = Task.WhenAll(client.SetDataAsync(path, "one").AsTask(), client.SetDataAsync(path, "two").AsTask());
        await Wait.UntilAsync(async () => (await reader.GetDataAsync(path)).Version == 2);

        network.Cut();
        network.Restore();
        await writes.WaitAsync(Soon).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Assert.Equal(2, (await client.GetDataAsync(path)).Version);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_requests")]
    private static extern ref RequestQueue RequestsOf(CoordinationClient client);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_lastXid")]
    private static extern ref int LastXidOf(ServerConnection connection);
}
