using Coordination.Client.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Tests.Hosting;

/// <summary>Applications with several clusters, and the messages of an application that waits for its configuration.</summary>
public sealed class MultipleClusterTests(Servers servers) : ClientTest(servers)
{
    [Fact]
    public async Task Keyed_clients_use_their_own_cluster()
    {
        string path = NewPath();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(HostAndPort(ServerKind.Silo));
        builder.Services.AddKeyedCoordination("other", HostAndPort(ServerKind.ZooKeeper));
        builder.Services.AddHealthChecks().AddCoordination().AddKeyedCoordination("other", "coordination-other");
        Assert.Throws<InvalidOperationException>(() => builder.Services.AddKeyedCoordination("other", "elsewhere"));
        using var host = builder.Build();
        var client = host.Services.GetRequiredService<ICoordinationClient>();
        var other = host.Services.GetRequiredKeyedService<ICoordinationClient>("other");
        await client.CreateAsync(path);
        Assert.Null(await other.ExistsAsync(path));
        var locks = host.Services.GetRequiredKeyedService<DistributedLockFactory>("other");
        await using (var held = await locks.Get("daily").AcquireAsync())
            Assert.NotNull(await other.ExistsAsync(held.Path));
        var health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(["coordination", "coordination-other"], health.Entries.Keys.Order());
        Assert.Equal(HealthStatus.Healthy, health.Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Second_client_without_key_logs_warning(bool isClient)
    {
        var log = new RecordedLog();
        await using var own = new CoordinationClient(Options(ServerKind.Silo));
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(log);
        if (isClient)
            builder.Services.AddCoordination(own).AddCoordination(own);
        else
            builder.Services.AddCoordination("zoo1:2181").AddCoordination("zoo1:2181");
        builder.Services.AddCoordination("zoo2:2181");
        using var host = builder.Build();
        await host.StartAsync();
        string warning = Assert.Single(log.Warnings);
        Assert.Contains("AddCoordination for zoo2:2181 has no effect", warning);
        Assert.Contains("AddKeyedCoordination", warning);
        await host.StopAsync();
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Start_logs_why_it_waits_for_configuration()
    {
        string server = $"127.0.0.1:{FreePort.Take()}";
        var log = new RecordedLog();
        await using var client = new CoordinationClient(Options(server) with { LoggerFactory = log });
        using var configuration = new ConfigurationManager();
        configuration.AddCoordination(client, "/conf", optional: true, TimeSpan.FromSeconds(1.1));
        // The messages of the client, and of the configuration before and after the wait.
        Assert.Equal(3, log.Warnings.Count);
        Assert.All(log.Warnings, message => Assert.Contains($"{server}: Connection refused", message));

        var standardError = Console.Error;
        using var written = new StringWriter();
        Console.SetError(written);
        try
        {
            configuration["ConnectionStrings:Coordination"] = server;
            configuration.AddCoordination("/conf", optional: true, TimeSpan.FromSeconds(1.1));
        }
        finally
        {
            Console.SetError(standardError);
        }
        Assert.Contains($"{server}: Connection refused", written.ToString());
    }
}
