using System.Text;

namespace Coordination.ZooKeeperFrontend.Tests.Security;

/// <summary>Quotas that are set with ZooKeeper's shell.</summary>
public sealed class QuotaTests
{
    [Trait("Length", "long")]
    [SiloFact(Timeout = 180_000)]
    public async Task Hard_quota_rejects_writes_and_survives_a_kill()
    {
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Arguments = ["--enforce-quota", "true"] });
        await using (var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint))
        {
            await client.CreateAsync("/tenant", [1, 2]);
            await SetQuotaAsync(client, "/tenant", "count=-1,bytes=-1=;byteHardLimit=6;countHardLimit=3");
            Assert.True((await client.CreateAsync("/tenant/a", [1, 2])).IsOk);
            Assert.Equal(ErrorCode.QuotaExceeded, (await client.SetDataAsync("/tenant/a", [1, 2, 3, 4, 5])).Error);
            var results = (await client.MultiAsync(
                MultiOperation.Create("/tenant/b", null), MultiOperation.Create("/tenant/c", null))).Value;
            Assert.Equal(ErrorCode.QuotaExceeded, results[1].Error);
            Assert.Equal("count=2,bytes=4", await UsageAsync(client, "/tenant"));
        }
        await silo.KillAsync();
        await silo.StartAgainAsync();
        await using var again = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.Equal("count=2,bytes=4", await UsageAsync(again, "/tenant"));
        Assert.True((await again.CreateAsync("/tenant/b", [1, 2])).IsOk);
        Assert.Equal(ErrorCode.QuotaExceeded, (await again.CreateAsync("/tenant/c", null)).Error);
        Assert.Equal(ErrorCode.QuotaExceeded, (await again.SetDataAsync("/tenant/b", [1, 2, 3])).Error);
        Assert.Equal("count=3,bytes=6", await UsageAsync(again, "/tenant"));
    }

    [Trait("Length", "long")]
    [SiloFact(Timeout = 180_000)]
    public async Task Hard_quota_is_exact_for_pipelined_creates()
    {
        await using var silo = await SiloProcess.StartAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await client.CreateAsync("/tenant", null);
        await SetQuotaAsync(client, "/tenant", "count=-1,bytes=-1=;countHardLimit=101");
        var creates = Enumerable.Range(0, 500)
            .Select(_ => client.CreateAsync("/tenant/n-", null, CreateMode.PersistentSequential)).ToArray();
        var replies = await Task.WhenAll(creates);
        Assert.Equal(100, replies.Count(static reply => reply.IsOk));
        Assert.All(replies.Skip(100), static reply => Assert.Equal(ErrorCode.SystemError, reply.Error));
        Assert.Equal("count=101,bytes=0", await UsageAsync(client, "/tenant"));
    }

    [Trait("Length", "long")]
    [SiloFact(Timeout = 180_000)]
    public async Task Soft_quota_logs_a_few_warnings()
    {
        await using var silo = await SiloProcess.StartAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await client.CreateAsync("/tenant", null);
        await SetQuotaAsync(client, "/tenant", "count=2,bytes=-1");
        var creates = Enumerable.Range(0, 200)
            .Select(_ => client.CreateAsync("/tenant/n-", null, CreateMode.PersistentSequential));
        Assert.All(await Task.WhenAll(creates), static reply => Assert.True(reply.IsOk));
        const string Warning = "Quota exceeded: /tenant";
        await silo.ExpectOutputAsync(Warning);
        string[] warnings = [.. silo.Output.Split('\n').Where(static line => line.Contains(Warning, StringComparison.Ordinal))];
        Assert.InRange(warnings.Length, 1, 5);
        Assert.Contains("soft znode limit of 2", warnings[0]);
    }

    [Trait("Length", "long")]
    [SiloFact(Timeout = 180_000)]
    public async Task Unenforced_quota_only_shows_usage()
    {
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Arguments = ["--enforce-quota", "false"] });
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await client.CreateAsync("/tenant", null);
        await SetQuotaAsync(client, "/tenant", "count=-1,bytes=-1=;countHardLimit=1");
        Assert.True((await client.CreateAsync("/tenant/a", [7])).IsOk);
        Assert.Equal("count=2,bytes=1", await UsageAsync(client, "/tenant"));
    }

    [Trait("Length", "long")]
    [SiloFact(Timeout = 180_000)]
    public async Task Quota_counts_containers_and_TTL_znodes_until_they_are_removed()
    {
        await using var silo = await SiloProcess.StartAsync(
            new SiloOptions { Arguments = ["--container-check-interval", "100"] });
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await client.CreateAsync("/tenant", null);
        await SetQuotaAsync(client, "/tenant", "count=-1,bytes=-1=;countHardLimit=3");
        Assert.True((await client.CreateContainerAsync("/tenant/c", null)).IsOk);
        Assert.True((await client.CreateTtlAsync("/tenant/t", [1], CreateMode.PersistentWithTtl, 1)).IsOk);
        string usage = "";
        await Wait.UntilAsync(async () => (usage = await UsageAsync(client, "/tenant")) != "count=3,bytes=1");
        Assert.Equal("count=2,bytes=0", usage);
        Assert.True((await client.CreateAsync("/tenant/c/child", null)).IsOk);
        Assert.Equal(ErrorCode.SystemError, (await client.CreateContainerAsync("/tenant/d", null)).Error);
    }

    // Sends the requests of zkCli's setquota.
    private static async Task SetQuotaAsync(RawZooKeeperClient client, string path, string limits)
    {
        Assert.True((await client.CreateAsync("/zookeeper/quota" + path, null)).IsOk);
        Assert.True((await client.CreateAsync($"/zookeeper/quota{path}/zookeeper_limits", Encoding.ASCII.GetBytes(limits))).IsOk);
        Assert.True((await client.CreateAsync($"/zookeeper/quota{path}/zookeeper_stats", "count=0,bytes=0"u8.ToArray())).IsOk);
    }

    private static async Task<string> UsageAsync(RawZooKeeperClient client, string path) => Encoding.ASCII.GetString(
        (await client.GetDataAsync($"/zookeeper/quota{path}/zookeeper_stats")).Value.Data!);
}
