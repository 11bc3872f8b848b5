using System.Net;
using System.Net.Sockets;
using Coordination.Hosting.Options;
using Coordination.Hosting.Options.Images;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

/// <summary>The defaults of our image, and their rank below a zoo.cfg.</summary>
public sealed class ImageDefaultsTests
{
    private static readonly IPAddress s_all = Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any;

    [Fact]
    public void Image_serves_all_addresses_from_its_volume_with_a_fixed_HTTP_port()
    {
        using var container = new ZooKeeperContainer();
        var options = container.ReadOptions();
        Assert.Equal((s_all, container.Expand("~/data")), (options.ClientEndPoint.Address, options.DataDir));
        Assert.Equal(("8080", IPAddress.Loopback), (options.Values["http-port"], options[KnownOptions.HttpAddress]));
    }

    [Fact]
    public void Empty_variable_removes_a_default()
    {
        using var container = new ZooKeeperContainer("COORDINATION_CLIENT_ADDRESS=|COORDINATION_HTTP_PORT=");
        var options = container.ReadOptions();
        Assert.Equal((IPAddress.Loopback, null), (options.ClientEndPoint.Address, options.Values["http-port"]));
    }

    [Theory]
    [InlineData("clientPortAddress=127.0.0.1", "ALL:8080", "127.0.0.1:8080")]
    [InlineData("admin.serverPort=9090", "ALL:9090", "127.0.0.1:9090")]
    [InlineData("admin.serverAddress=127.0.0.2", "127.0.0.2:8080", "127.0.0.2:8080")]
    [InlineData("admin.enableServer=false\nadmin.forceHttps=true", "127.0.0.1:8080", "127.0.0.1:8080")]
    public void Zoo_cfg_decides_the_ports_and_the_health_check_finds_them(string lines, string http, string checkedAddress)
    {
        using var container = new ZooKeeperContainer("COORDINATION_ZOO_CFG=~/zoo.cfg");
        container.Write("~/zoo.cfg", lines);
        var sources = container.Read();
        var options = SiloOptionsReader.Read(sources.Configuration);
        Assert.Equal(lines.StartsWith("clientPortAddress") ? IPAddress.Loopback : s_all, options.ClientEndPoint.Address);
        Assert.Equal(http.Replace("ALL", $"{s_all}"), $"{options[KnownOptions.HttpAddress]}:{options.HttpPort}");
        if (lines.Contains("enableServer=false"))
            Assert.False(options.Console.IsEnabled);

        ImageDefaults.PublishHttpPort(sources.Container, options, isOpen: true, container.Reports.Add);
        Assert.Equal(checkedAddress, File.ReadAllText(container.Variables["SILO_HEALTH_FILE"]).Trim());
        container.Variables.Remove("COORDINATION_ZOO_CFG");
        ImageDefaults.PublishHttpPort(sources.Container, container.ReadOptions(), isOpen: false, container.Reports.Add);
        Assert.False(File.Exists(container.Variables["SILO_HEALTH_FILE"]));
    }

    [Fact]
    public void Plain_port_beside_a_file_with_only_TLS_stays_on_loopback()
    {
        using var container = new ZooKeeperContainer();
        container.Write("~/zoo.cfg", "secureClientPort=2281");
        var values = container.Read("--zoo-cfg ~/zoo.cfg --client-port 2181").Configuration;
        Assert.Equal(IPAddress.Loopback, KnownOptions.ClientAddress.Read(values));
    }
}
