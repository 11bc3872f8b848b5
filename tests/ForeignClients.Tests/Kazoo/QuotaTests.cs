namespace Coordination.ForeignClients.Tests.Kazoo;

/// <summary>kazoo up to 2.9 loses its connection thread if it receives QUOTAEXCEEDED.</summary>
public sealed class QuotaTests
{
    [Trait("Length", "long")]
    [Fact(Timeout = 420_000)]
    public async Task Write_beyond_a_quota_fails_and_the_session_continues()
    {
        await using var silo = await SiloProcess.StartAsync();
        string program = $$"""
            from kazoo.client import KazooClient
            client = KazooClient("{{silo.HostAndPort}}")
            client.start(60)
            client.create("/app")
            client.create("/held", ephemeral=True)
            client.create("/zookeeper/quota/app/zookeeper_limits", b"count=-1,bytes=-1=;byteHardLimit=10", makepath=True)
            client.create("/zookeeper/quota/app/zookeeper_stats", b"count=0,bytes=0")
            for write in client.create_async("/app/large", bytes(11)), client.set_async("/app", bytes(11)):
                write.wait(30)
                print(type(write.exception).__name__)
            transaction = client.transaction()
            transaction.create("/app/small", bytes(1))
            transaction.create("/app/large", bytes(11))
            print(*(type(result).__name__ for result in transaction.commit_async().get(timeout=30)))
            print(client.exists("/held").ephemeralOwner == client.client_id[0])
            client.stop()
            """;

        string output = await ClientProgram.RunAsync(await Python.StartInfoAsync("-c", program), "python3-kazoo", Wait.Timeout * 2);

        Assert.Contains("SystemZookeeperError\nSystemZookeeperError\nRolledBackError SystemZookeeperError\nTrue\n", output);
    }
}
