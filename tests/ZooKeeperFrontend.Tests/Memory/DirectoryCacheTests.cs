using Coordination.Hosting.Clustering;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;

namespace Coordination.ZooKeeperFrontend.Tests.Memory;

public sealed class DirectoryCacheTests
{
    [Fact]
    public async Task Long_paths_take_few_places_and_displace_no_short_one()
    {
        await using var services = new ServiceCollection().BuildServiceProvider();
        await using var cache = new DirectoryCache(services);
        var usual = Enumerable.Range(0, 5000).Select(static index => AddressOf(index, 1024)).ToList();
        var longer = Enumerable.Range(0, 10_000).Select(static index => AddressOf(index, 1025)).ToList();

        foreach (var address in usual.Concat(longer))
            cache.AddOrUpdate(address, version: 0);

        Assert.InRange(cache.KeyValues.Count() - usual.Count, 1, 16);
        foreach (var address in usual.Append(longer[^1]))
        {
            Assert.True(cache.LookUp(address.GrainId, out _, out _));
            Assert.True(cache.Remove(address.GrainId));
        }
    }

    private static GrainAddress AddressOf(int index, int length) =>
        new() { GrainId = GrainId.Create("znode", $"/{index}".PadRight(length, 'x')) };
}
