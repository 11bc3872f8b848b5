using Coordination.Hosting.Options;
using Coordination.Storage.Folders;
using Coordination.Storage.Segments;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

/// <summary>A ZooKeeper container whose image was exchanged, without <c>--replace-zookeeper</c>.</summary>
public sealed class EmptyStartTests
{
    private const string Servers = "ZOO_SERVERS=server.1=a:2888:3888;2181 server.2=b:2888:3888;2181";
    private const string Ensemble = "--ensemble 1=127.0.0.1:1,2=127.0.0.1:2 --server-id 1";

    [Theory]
    [InlineData(Servers)]
    [InlineData("ZOO_SERVERS=a:2888:3888,b:2888:3888")]
    [InlineData("ZOOKEEPER_SERVERS=a:2888:3888;b:2888:3888")]
    [InlineData("ZOO_ENABLE_AUTH=yes")]
    [InlineData("ZOO_ENABLE_QUORUM_AUTH=yes")]
    [InlineData("ZOO_TLS_CLIENT_ENABLE=true")]
    [InlineData("ZOOKEEPER_SECURE_CLIENT_PORT=2281")]
    [InlineData("ZOO_CFG_EXTRA=ssl.keyStore.password=MARK secureClientPort=2281")]
    [InlineData("KAFKA_OPTS=-Xmx1g -Djava.security.auth.login.config=/jaas.conf")]
    [InlineData("JVMFLAGS=-Dzookeeper.sessionRequireClientSASLAuth=true")]
    public async Task Variable_for_servers_logins_or_TLS_stops_only_a_new_service_in_the_image(string variable)
    {
        string name = variable.Split('=')[0];
        using var container = new ZooKeeperContainer(variable);
        var failure = await Assert.ThrowsAsync<OptionException>(() => container.SetUpAsync());
        Assert.Contains($"{name} means", failure.Message);
        Assert.DoesNotContain("MARK", failure.Message + string.Concat(container.Reports));
        await container.SetUpAsync("--ignore-zookeeper true");
        container.Write($"~/data/{LogFile.Name}");
        await container.SetUpAsync();

        using var outside = new ZooKeeperContainer(variable, isOurImage: false);
        await outside.SetUpAsync("--data-dir ~/own");
        Assert.Contains(outside.Reports, line => line.StartsWith("warning: ") && line.Contains($"{name} means"));
    }

    [Theory]
    [InlineData("ZOO_MY_ID=1|ZOO_SERVERS=server.1=a:2888:3888;2181|ZOO_ENABLE_AUTH=no|JVMFLAGS=-Xmx1g", "")]
    [InlineData("ZOOKEEPER_CLIENT_PORT=2181|ZOOKEEPER_SERVERS=a:2888:3888", "")]
    [InlineData("ZOO_ENABLE_AUTH=yes", "--sasl-users-file ~/users")]
    [InlineData(Servers, Ensemble)]
    public async Task Harmless_or_replaced_variable_is_only_reported(string variables, string arguments)
    {
        using var container = new ZooKeeperContainer(variables);
        container.Write("~/users", "anna:secret");
        Assert.False((await container.SetUpAsync(arguments)).Options[KnownOptions.NoFounding]);
        Assert.StartsWith($"ignoring {variables.Split('=')[0]}", Assert.Single(container.Reports));
    }

    [Fact]
    public void Empty_variable_and_those_of_Kubernetes_services_are_not_reported()
    {
        using var container = new ZooKeeperContainer(
            "ZOO_SERVERS=|ZOO_PORT=tcp://10.0.0.1:2181|ZOO_SERVICE_HOST=10.0.0.1|ZOOKEEPER_CLIENT_PORT=tcp://10.0.0.1:2181");
        Assert.Empty(container.Read().Warnings);
    }

    [Theory]
    [InlineData("~/datalog")]
    [InlineData("~/var/lib/zookeeper/data")]
    [InlineData("~/bitnami/zookeeper/data")]
    public async Task Data_of_ZooKeeper_stops_a_new_service_but_allows_joining(string folder)
    {
        using var container = new ZooKeeperContainer();
        container.WriteSnapshot(folder);
        var failure = await Assert.ThrowsAsync<OptionException>(() => container.SetUpAsync());
        Assert.Contains(container.Expand($"{folder} has ZooKeeper's data"), failure.Message);
        Assert.True((await container.SetUpAsync(Ensemble)).Options[KnownOptions.NoFounding]);
        // The server has waited for the others, and starts again.
        container.Write($"~/data/{LogFile.Name}");
        container.Write($"~/data/{MemberFile.Name}");
        Assert.True((await container.SetUpAsync(Ensemble)).Options[KnownOptions.NoFounding]);
    }

    [Fact]
    public async Task Volume_of_the_official_image_is_recognized()
    {
        using var container = new ZooKeeperContainer();
        container.WriteSnapshot("~/data");
        var failure = await Assert.ThrowsAsync<OptionException>(() => container.SetUpAsync("--ignore-zookeeper true"));
        Assert.Contains("migrate import", failure.Message);
    }
}
