using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Sessions;

/// <summary>A client with the default session timeout asks for more than its link carries in that time.</summary>
[Trait("Length", "long")]
public sealed class NarrowLinkTests(Servers servers) : ClientTest(servers)
{
    private const int ValueLength = 900_000;
    private const int FiftyMegabits = 50_000_000 / 8;

    private readonly string _path = NewPath();

    /// <remarks>The short reads open the window, so that all large ones are sent at once.</remarks>
    [Theory]
    [InlineData(0)]
    [InlineData(500)]
    public async Task Burst_of_large_reads_keeps_the_lock(int shortReadsBefore)
    {
        await using var link = await CreateLinkAsync(FiftyMegabits);
        await using var client = await ConnectAsync(new CoordinationClientOptions { ConnectionString = $"{link.EndPoint}" });
        await using var held = await new DistributedLock(client, NewPath()).AcquireAsync();

        await ReadAsync(client, "/", shortReadsBefore);
        var values = await ReadAsync(client, _path, 90);

        Assert.All(values, static value => Assert.Equal(ValueLength, value.Stat.DataLength));
        Assert.True(held.IsHeld);
    }

    [Fact]
    public async Task Lock_is_lost_before_another_client_gets_it_while_old_responses_arrive()
    {
        string path = NewPath();
        await using var link = await CreateLinkAsync(ValueLength);
        await using var client = await ConnectAsync(new CoordinationClientOptions { ConnectionString = $"{link.EndPoint}" });
        await using var other = await ConnectAsync(ServerKind.Silo);
        var held = await new DistributedLock(client, path).AcquireAsync();
        var first = ReadAsync(client, _path, 1);
        var second = ReadAsync(client, _path, 1);
        var rest = ReadAsync(client, _path, 30);
        await first;

        link.SilenceRequests();
        await second;
        await using var taken = await Wait.ForAsync(new DistributedLock(other, path).AcquireAsync());

        Assert.True(held.LostToken.IsCancellationRequested);
        await Assert.ThrowsAsync<SessionExpiredException>(() => rest);
        link.Restore();
    }

    private static Task<Znode[]> ReadAsync(CoordinationClient client, string path, int count) =>
        Wait.ForAsync(Task.WhenAll(Enumerable.Range(0, count).Select(_ => client.GetDataAsync(path).AsTask())));

    private async Task<TcpProxy> CreateLinkAsync(int bytesPerSecond)
    {
        await using var writer = await ConnectAsync(ServerKind.Silo);
        await writer.CreateAsync(_path, new byte[ValueLength]);
        return new TcpProxy(System.Net.IPEndPoint.Parse(HostAndPort(ServerKind.Silo))) { BytesPerSecond = bytesPerSecond };
    }
}
