using System.Net;
using System.Net.Sockets;
using Coordination.Hosting;
using Coordination.Hosting.Options;
using Coordination.Hosting.Ports;
using Coordination.Storage.Segments;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

/// <summary>The ports, guards and flags that ZooKeeper had apart from the usual settings.</summary>
public sealed class SurroundingsTests
{
    private const string Replace = "--replace-zookeeper true";
    private const string Login = "-Dzookeeper.enforce.auth.enabled=true -Dzookeeper.enforce.auth.schemes=digest";
    private const string Debian = "--zoo-cfg ~/etc/zookeeper/conf/zoo.cfg";
    private const string Servers = "--ensemble 1=127.0.0.1:2888:3888;2191,2=127.0.0.1:2889:3889;127.0.0.1:2192,3=127.0.0.1:2890";

    [Theory]
    [InlineData("ZOOKEEPER_SERVER_ID=1")]
    [InlineData("ZOO_SERVER_ID=1")]
    [InlineData("ZOO_MY_ID=1|ZOO_ADMINSERVER_ENABLED=false")]
    public async Task Busy_HTTP_port_that_is_not_set_moves_with_the_health_check(string variables)
    {
        using var container = new ZooKeeperContainer(variables);
        var sources = container.Read(
            $"{Replace} --client-address 127.0.0.1 --client-port {FreePort.Take()} --http-address 127.0.0.1 --silo-port 0 "
            + "--gateway-port 0");
        using var neighbour = ListenEndpoints.Open(SiloOptionsReader.Read(sources.Configuration));

        var setup = await SiloSetup.ReadAsync(sources, container.Reports.Add, default);
        Assert.Equal("127.0.0.1:0\n", File.ReadAllText(container.Variables["SILO_HEALTH_FILE"]));
        using var ports = ListenEndpoints.Open(setup.Options);
        setup.PortsOpened!(ports.Options);

        Assert.NotEqual(neighbour.Options.HttpPort, ports.Options.HttpPort);
        Assert.Equal($"127.0.0.1:{ports.Options.HttpPort}\n", File.ReadAllText(container.Variables["SILO_HEALTH_FILE"]));
    }

    [Fact]
    public async Task Busy_HTTP_port_that_is_set_stops_the_start()
    {
        using var other = new TcpListener(IPAddress.Loopback, FreePort.Take());
        other.Start();
        using var container = new ZooKeeperContainer($"ZOOKEEPER_ADMIN_SERVER_PORT={((IPEndPoint)other.LocalEndpoint).Port}");
        var sources = container.Read(
            $"{Replace} --client-address 127.0.0.1 --client-port {FreePort.Take()} --http-address 127.0.0.1");
        var failure = await Assert.ThrowsAsync<OptionException>(() => SiloSetup.ReadAsync(sources, container.Reports.Add, default));
        Assert.Contains($"{other.LocalEndpoint} is in use", failure.Message);
    }

    [Theory]
    [InlineData("ZOO_PORT=2182", "", 2182, true)]
    [InlineData("ZOO_PORT=2182|ZOO_SERVERS=server.1=a:2888:3888 server.2=b:2888:3888", "", 2182, true)]
    [InlineData("ZOO_PORT=2182", "--client-port 2185", 2185, true)]
    [InlineData("ZOO_PORT=2182|ZOO_4LW_COMMANDS_WHITELIST=mntr", "", 2182, false)]
    [InlineData("ZOO_PORT=2182|ZOO_SERVERS=server.1=a:2888:3888;2183 server.2=b:2888:3888;2183", "", 2183, false)]
    [InlineData("ZOO_PORT=2182|ZOO_CFG_EXTRA=clientPort=2184", "", 2184, false)]
    [InlineData("ZOO_MY_ID=1|ZOO_PORT=tcp://10.0.0.1:2182", "", 2181, false)]
    public void ZOO_PORT_applies_unless_another_setting_has_the_port(string variables, string arguments, int port, bool isOld)
    {
        using var container = new ZooKeeperContainer(variables);
        var sources = container.Read($"{Replace} {arguments}");
        var options = SiloOptionsReader.Read(sources.Configuration);
        Assert.Equal(port, options.ClientEndPoint.Port);
        Assert.Equal(isOld, options[KnownOptions.FourLetterWords].Contains("ruok"));
        Assert.Equal(isOld, sources.Warnings.Any(static warning => warning.StartsWith("ZOO_PORT")));
    }

    [Theory]
    [InlineData("--server-id 1", 2191)]
    [InlineData("--server-id 2", 2192)]
    [InlineData("--server-id 3", 2181)]
    [InlineData("--server-id 1 --client-port 2195", 2195)]
    public void Client_port_of_the_own_item_of_the_ensemble_applies(string arguments, int port)
    {
        using var container = new ZooKeeperContainer(isOurImage: false);
        Assert.Equal(new IPEndPoint(IPAddress.Loopback, port), container.ReadOptions($"{Servers} {arguments}").ClientEndPoint);
    }

    [Theory]
    [InlineData("datadir.autocreate=false", "~/disk/other", true)]
    [InlineData("datadir.autocreate=false\ndataLogDir=~/logs", "~/disk/zk/version-2/snapshot.0", true)]
    [InlineData("datadir.autocreate=false", "~/disk/zk/version-2/snapshot.0", false)]
    [InlineData("datadir.autocreate=false", "~/disk/silo/log.db", false)]
    [InlineData("datadir.autocreate=true", "~/disk/other", false)]
    public async Task Missing_disk_stops_a_silo_without_data_if_it_stopped_ZooKeeper(string lines, string file, bool stops)
    {
        using var container = new ZooKeeperContainer(isOurImage: false);
        container.Write("~/zoo.cfg", $"dataDir=~/disk/zk\n{lines}");
        container.Write(file);
        var failure = await Record.ExceptionAsync(() => container.SetUpAsync("--zoo-cfg ~/zoo.cfg --data-dir ~/disk/silo"));
        Assert.Equal(stops ? true : null, failure?.Message.Contains("Mount its disk"));
    }

    [Theory]
    [InlineData("ZOOKEEPER_CLIENT_PORT=2181|EXTRA_ARGS=-name zookeeper " + Login, "")]
    [InlineData("EXTRA_ARGS=" + Login, Debian)]
    [InlineData("JAVA_OPTS=" + Login + "|SUDO_COMMAND=env JAVA_OPTS=" + Login, Debian)]
    public void Required_login_applies_from_a_variable_that_is_read(string variables, string arguments)
    {
        using var container = new ZooKeeperContainer(variables);
        container.Write("~/etc/zookeeper/conf/zoo.cfg", "dataDir=~/zk");
        container.Write("~/etc/default/zookeeper", $"JAVA_OPTS=\"{Login}\"");
        Assert.Equal(["digest"], container.ReadOptions($"{Replace} {arguments}").EnforcedAuthSchemes);
    }

    [Theory]
    [InlineData("", "JAVA_OPTS=\"" + Login + "\"", "/etc/default/zookeeper sets enforce.auth.enabled")]
    [InlineData("SITE_FLAGS=-Xmx1g " + Login, "", "SITE_FLAGS sets enforce.auth.enabled, enforce.auth.schemes")]
    [InlineData("SITE_FLAGS='-Djava.security.auth.login.config=/MARK'", "", "SITE_FLAGS sets java.security.auth.login.config")]
    [InlineData("SITE_FLAGS=-Dzookeeper.ssl.keyStore.password=MARK", "", "SITE_FLAGS sets ssl.keyStore.password")]
    public void Unread_flag_stops_a_switch_and_warns_after_it(string variables, string script, string error)
    {
        using var container = new ZooKeeperContainer(variables);
        container.Write("~/etc/zookeeper/conf/zoo.cfg", "dataDir=~/zk");
        container.Write("~/etc/default/zookeeper", script);
        string message = Assert.Throws<OptionException>(() => container.Read($"{Replace} {Debian}")).Message;
        Assert.Contains(error, message);
        Assert.DoesNotContain("MARK", message);

        container.Write($"~/zk/coordination/{LogFile.Name}");
        Assert.Contains(container.Read($"{Replace} {Debian}").Warnings, warning => warning.Contains(error));
    }

    [Theory]
    [InlineData("SITE_FLAGS=-Xmx1g -Dzookeeper.log.dir=/logs -Dzookeeper.sasl.client=false", "")]
    [InlineData("CLIENT_JVMFLAGS=-Djava.security.auth.login.config=/client", "")]
    [InlineData("SITE_FLAGS=" + Login, "--enforce-auth-enabled true --enforce-auth-schemes digest")]
    public void Harmless_or_replaced_flag_stops_nothing(string variables, string arguments)
    {
        using var container = new ZooKeeperContainer(variables);
        container.Write("~/opt/zoo.cfg", "dataDir=~/zk");
        container.Write("~/etc/default/zookeeper", $"JAVA_OPTS=\"{Login}\"");
        Assert.Empty(container.Read($"{Replace} --zoo-cfg ~/opt/zoo.cfg {arguments}").Warnings);
    }
}
