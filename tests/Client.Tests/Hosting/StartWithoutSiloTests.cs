using Coordination.Client.Contender;
using Coordination.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Hosting;

namespace Coordination.Client.Tests.Hosting;

/// <summary>An application with an Orleans client starts while no silo responds.</summary>
[Trait("Length", "long")]
public sealed class StartWithoutSiloTests
{
    private readonly RecordedLog _log = new();
    private readonly int _gateway = FreePort.Take();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Host_starts_and_is_unhealthy_until_a_silo_responds(bool hasOwnSilo)
    {
        using var host = Build(hasOwnSilo);
        await Wait.ForAsync(host.StartAsync());
        var creating = host.Services.GetRequiredService<OrleansSession>().Znode("/mine")
            .CreateAsync(new(null, Protocol.CreateMode.Ephemeral));
        await Wait.UntilAsync(async () => (await HealthOfAsync(host)).Description!.Contains($"{_gateway}: cannot connect"));
        Assert.Equal(HealthStatus.Unhealthy, (await HealthOfAsync(host)).Status);

        await using var silo = await TestSilo.StartAsync(new() { Arguments = ["--gateway-port", $"{_gateway}"] });

        await Wait.ForAsync(creating);
        await Wait.UntilAsync(async () => (await HealthOfAsync(host)).Status == HealthStatus.Healthy);
        await host.StopAsync();
        await using var other = await CoordinationClient.ConnectAsync(silo.ConnectionString);
        Assert.Null(await other.ExistsAsync("/mine"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Host_that_has_never_connected_stops(bool hasOwnSilo)
    {
        using var host = Build(hasOwnSilo);
        await Wait.ForAsync(host.StartAsync());
        var session = host.Services.GetRequiredService<OrleansSession>();
        await Wait.UntilAsync(() => _log.Warnings.Any(static warning => warning.StartsWith("Waiting for a silo")));

        await Wait.ForAsync(host.StopAsync());

        Assert.Equal(SessionState.Closed, session.Client.State);
        Assert.DoesNotContain(_log.Warnings, static warning => warning.StartsWith("Stopping the application"));
    }

    [LinuxFact]
    public async Task SIGTERM_during_the_wait_ends_the_process_normally()
    {
        await using var process = StartProcess(waitsForSilo: true);
        await Wait.UntilAsync(() => process.Output.Contains("Waiting for a silo"), () => process.Output);

        await process.TerminateAsync();

        Assert.DoesNotContain("Unhandled exception", process.Output);
        Assert.Equal(0, process.ExitCode);
    }

    [Fact]
    public async Task Silo_of_another_cluster_stops_an_application_that_has_not_waited()
    {
        await using var silo = await TestSilo.StartAsync(new() { Arguments = ["--gateway-port", $"{_gateway}", "--cluster", "b"] });
        await using var process = StartProcess(waitsForSilo: false);

        await Wait.UntilAsync(() => process.HasExited, () => process.Output);

        await process.WaitForExitAsync();
        Assert.Contains("belongs to the cluster 'b'", process.Output);
        Assert.Equal(1, process.ExitCode);
    }

    private static async Task<HealthReportEntry> HealthOfAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries.Values.Single();

    private SampleProcess StartProcess(bool waitsForSilo) => new(
        "application", [WaitingHost.Argument, $"127.0.0.1:{_gateway}", $"{waitsForSilo}"],
        static () => BuiltProgram.StartInfo("tests/Client.Contender", "Coordination.Client.Contender"));

    private IHost Build(bool hasOwnSilo)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(_log);
        if (hasOwnSilo)
            builder.UseOrleans(static silo => silo.UseLocalhostClustering(FreePort.Take(), gatewayPort: 0));
        // This limit would end the wait of a host that waits.
        builder.AddCoordinationOrleansClient(
            $"127.0.0.1:{_gateway}", static options => options with { InitialConnectTimeout = TimeSpan.FromMilliseconds(1) });
        builder.Services.Configure<CoordinationHostOptions>(static options => options.WaitForSilo = false);
        return builder.Build();
    }
}
