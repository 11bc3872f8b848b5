using Coordination.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Runtime.Messaging;

namespace Coordination.Cluster.Tests.Gateways;

/// <summary>The settings and the errors of <c>AddCoordinationOrleansClient</c>.</summary>
public sealed class RegistrationTests
{
    [Theory]
    [InlineData("silo1", "ConnectionStrings:silo1 is missing")]
    [InlineData("silo1:30000,silo2", "HOST:PORT")]
    [InlineData("::1", "HOST:PORT")]
    [InlineData("Host=db;Password=secret", "HOST:PORT")]
    [InlineData("silo1:70000", "a valid port or none")]
    [InlineData("silo1:1;Clustr=a;Password=secret", "'clustr'")]
    [InlineData("silo1:1;Password=a;secret=b", "an unknown setting after Password")]
    [InlineData("silo1:1;Cluster", ";Name=value")]
    [InlineData("silo1:1;Certificate=-----BEGIN PRIVATE KEY-----secret", "needs its path")]
    [InlineData("Name=silos", "ConnectionStrings:silos is missing")]
    [InlineData("silo1:1;Trust=a.pem", "needs a Certificate")]
    [InlineData("silo1:1;Certificate=missing.pem;Password=secret", "Certificate missing.pem")]
    public void Invalid_connection_string_is_explained(string connection, string expected)
    {
        string message = Register(connection)!.Message;
        Assert.Contains(expected, message);
        Assert.DoesNotContain("secret", message);
    }

    [Fact]
    public void Random_connection_strings_throw_only_documented_exceptions()
    {
        string[] parts = ["a", ":1", ":", ",", ";", "=", "/", "[", "]", "'", "\"", "\0", " ", ";Key=", "[::1]:2"];
        var random = new Random(1);
        for (int i = 0; i < 500; i++)
        {
            string text = $"a:1{string.Concat(random.GetItems(parts, random.Next(6)))};Certificate=missing.pem";
            Assert.True(Register(text) is FormatException or InvalidOperationException, text);
        }
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Start_waits_for_a_silo_and_explains_wrong_ports_and_names()
    {
        var (gateway, siloPort) = (FreePort.Take(), FreePort.Take());
        await ExpectFailureAsync($"127.0.0.1:{gateway}", "cannot connect");
        var starting = Scheduler.StartAsync(
            "silos", $"ConnectionStrings:silos=localhost:{gateway}/zookeeper;Cluster=Billing",
            "Coordination:Client:SessionTimeout=00:00:20", "Coordination:Client:silos:SessionTimeout=00:00:30");
        await using var silo = await SiloProcess.StartAsync(new SiloOptions
        {
            TickTime = null,
            Arguments = ["--gateway-port", $"{gateway}", "--silo-port", $"{siloPort}", "--cluster", "Billing"],
        });

        await using var scheduler = await starting;

        Assert.NotNull(await scheduler.Session.Client.ExistsAsync("/quota"));
        Assert.Equal(30_000, (await scheduler.Session.GetTicketAsync()).TimeoutMilliseconds);
        await ExpectFailureAsync($"127.0.0.1:{gateway}", "the cluster 'Billing', not 'coordination'");
        await ExpectFailureAsync($"{silo.HostAndPort};Cluster=Billing", "not the client port");
        await ExpectFailureAsync($"127.0.0.1:{siloPort};Cluster=Billing", "this is the --silo-port");
    }

    [LinuxFact]
    [Trait("Length", "long")]
    public async Task Certificate_names_the_application_and_wrong_TLS_settings_are_explained()
    {
        using var certificates = new ComposeCertificates();
        await certificates.CreateAsync();
        Assert.Equal(
            ["authority.pem", "client.key", "client.pem"],
            Directory.GetFiles(certificates.ClientFolder).Select(Path.GetFileName).Order());
        string folder = certificates.SiloFolder;
        await using var cluster = await StandaloneCluster.StartAsync(ClusterOptions.LongTimeouts with
        {
            Name = "coordination",
            Arguments = _ =>
            [
                "--silo-tls", "true", "--silo-tls-trust", $"{folder}/authority.pem", "--tls-certificate", $"{folder}/silo.pem",
                "--tls-key", $"{folder}/silo.key",
            ],
        });
        string connection = cluster.Gateways[0] + certificates.Settings;
        const string tls = "Coordination:Client:Tls:TargetHost=silo";
        var unencrypted = await Assert.ThrowsAsync<InvalidOperationException>(
            () => Scheduler.StartAsync($"{cluster.Gateways[0]}", tls));
        Assert.Contains("add Certificate to the connection string", unencrypted.Message);
        await using var scheduler = await Scheduler.StartAsync(connection, tls);
        await scheduler.ExpectLeadingAsync();
        Assert.DoesNotContain("Authentication failed", cluster.Output);
        Assert.Contains(
            "x509:CN=client.coordination", (await ToolRun.RunAsync(cluster.Silos[0].HostAndPort, "top", "-o", "json")).Text);

        using var other = new TestAuthority("other");
        await File.WriteAllTextAsync($"{folder}/other.pem", other.Pem);
        await File.WriteAllBytesAsync($"{folder}/other.pfx", other.SignFor("client.coordination").Export(
            System.Security.Cryptography.X509Certificates.X509ContentType.Pkcs12, "a;b"));
        await ExpectFailureAsync($"{cluster.Gateways[0]}", "the silo requires TLS");
        await ExpectFailureAsync($"{connection};Cluster=other", "not for silo.other");
        await ExpectFailureAsync($"{connection};Trust={folder}/other.pem", "check Trust");
        await ExpectFailureAsync($"{connection};Certificate={folder}/other.pfx;Key='';Password='a;b'", "the client's certificate");
        await ExpectFailureAsync(cluster.Silos[0].HostAndPort + certificates.Settings, "the TLS handshake failed");
    }

    private static Exception? Register(string connection) => Record.Exception(() =>
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddCoordinationOrleansClient(connection);
        using var host = builder.Build();
        host.Services.GetServices<IHostedService>();
    });

    private static async Task ExpectFailureAsync(string connection, string expected)
    {
        var failure = await Assert.ThrowsAsync<ConnectionFailedException>(
            () => Scheduler.StartAsync(connection, "Coordination:Client:InitialConnectTimeout=00:00:00.5"));
        Assert.True(failure.Message.Contains(expected, StringComparison.Ordinal), failure.Message);
    }
}
