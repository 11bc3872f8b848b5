using System.Buffers;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Coordination.Grains.Messages;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Hosting;
using Orleans.Runtime;
using Orleans.Serialization;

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

    [Trait("Length", "long")]
    [Fact]
    public async Task Ensemble_without_a_secret_rejects_an_unknown_silo_and_survives_damaged_preambles()
    {
        int port = FreePort.Take();
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Arguments = SiloProofTests.WithoutSecret(port) });
        await silo.ExpectOutputAsync(SiloProcess.StartedText);
        var unknown = SiloAddress.New(IPAddress.Loopback, FreePort.Take(), 1);
        byte[] preamble = CreatePreamble(unknown);
        using var caller = new TcpClient { NoDelay = true };
        await caller.ConnectAsync(IPAddress.Loopback, port);
        foreach (byte[] chunk in preamble.Chunk(3))
        {
            await caller.GetStream().WriteAsync(chunk);
            await Task.Delay(Wait.Short);
        }
        await silo.ExpectOutputAsync($"Rejecting the silo {unknown}");
        var end = await Record.ExceptionAsync(() => Wait.ForAsync(caller.GetStream().CopyToAsync(Stream.Null)));
        Assert.True(end is null or IOException, $"the connection stays open: {end}");

        var random = new Random(1);
        for (int i = 0; i < 100; i++)
        {
            byte[] damaged = [.. preamble];
            damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            using var connection = new TcpClient();
            await connection.ConnectAsync(IPAddress.Loopback, port);
            await connection.GetStream().WriteAsync(damaged);
        }
        await silo.WaitUntilReadyAsync();
        Assert.DoesNotContain("Starting only Orleans again", silo.Output);
    }

    private static byte[] CreatePreamble(SiloAddress silo)
    {
        var type = Type.GetType("Orleans.Runtime.Messaging.ConnectionPreamble, Orleans.Core", throwOnError: true)!;
        object preamble = Activator.CreateInstance(type)!;
        type.GetProperty("SiloAddress")!.SetValue(preamble, silo);
        using var services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        var bytes = new ArrayBufferWriter<byte>();
        services.GetRequiredService<ObjectSerializer>().Serialize(preamble, bytes, type);
        return [.. BitConverter.GetBytes(bytes.WrittenCount), .. bytes.WrittenSpan];
    }

    [GeneratedRegex(@"^  Orleans  clients 127\.0\.0\.1:(?<port>\d+)$", RegexOptions.Multiline)]
    private static partial Regex GatewayShape();
}
