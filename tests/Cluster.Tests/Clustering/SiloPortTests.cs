using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Coordination.Grains.Messages;
using Orleans.Hosting;

namespace Coordination.Cluster.Tests.Clustering;

/// <summary>The ports that Orleans listens on.</summary>
public sealed partial class SiloPortTests
{
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);

    [Trait("Length", "long")]
    [Fact]
    public async Task Standalone_silo_has_a_gateway_for_Orleans_clients()
    {
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { UsesDefaultPorts = true });
        await silo.ExpectOutputAsync("  Orleans  ");
        string port = GatewayShape().Match(silo.Output).Groups["port"].Value;
        var gateway = new IPEndPoint(IPAddress.Loopback, int.Parse(port, CultureInfo.InvariantCulture));
        await using var client = await OrleansClient.ConnectAsync("coordination", builder => builder.UseStaticClustering(gateway));
        await client.Znode("/node").CreateAsync(new ZnodeCreation([1]));
        Assert.Equal([1], (await client.Znode("/node").GetAsync()).Data);
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Standalone_silo_opens_only_configured_ports_on_a_network_address()
    {
        await using var networks = await SiloNetworks.MakeAsync(1);
        string[] address = ["--silo-address", $"{networks.SiloAddressOf(0)}"];
        var options = new SiloOptions { NetworkNamespace = networks.NamespaceOf(0), ClientAddress = networks.ClientAddressOf(0) };
        await using (var silo = await SiloProcess.StartAsync(options with { Arguments = address }))
        {
            await silo.ExpectOutputAsync("zkCli.sh");
            await silo.TerminateAsync(s_maxWait);
            Assert.DoesNotContain("Orleans", silo.Output, StringComparison.Ordinal);
        }
        await using (var silo = await SiloProcess.StartAsync(options with { Arguments = [.. address, "--gateway-port", "30000"] }))
            await silo.ExpectOutputAsync($"  Orleans  clients {networks.SiloAddressOf(0)}:30000");
    }

    [Theory]
    [InlineData("--silo-port", "--gateway-port")]
    [InlineData("--gateway-port", "--silo-port")]
    public async Task Port_in_use_is_reported_in_one_line(string option, string other)
    {
        int port = FreePort.Take();
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        await using var silo = SiloProcess.Launch(new SiloOptions
        {
            Arguments =
            [
                option, port.ToString(CultureInfo.InvariantCulture),
                other, FreePort.Take().ToString(CultureInfo.InvariantCulture),
            ],
        });
        Assert.Equal(1, await silo.WaitForExitAsync(TimeSpan.FromSeconds(60)));
        string line = Assert.Single(silo.Output.TrimEnd('\n').Split('\n'));
        Assert.Equal($"coordination: {option} {port}: 127.0.0.1:{port} is in use", line);
    }

    [GeneratedRegex(@"^  Orleans  clients 127\.0\.0\.1:(?<port>\d+)$", RegexOptions.Multiline)]
    private static partial Regex GatewayShape();
}
