using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Sessions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Coordination.Client.Tests.Hosting;

/// <summary>The client as a service of an application.</summary>
public sealed class HostingTests(Servers servers) : ClientTest(servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Configuration_reflects_znode_changes(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var client = await ConnectAsync(Options(proxy));
        await using var other = await ConnectAsync(kind);
        string path = NewPath();
        await other.EnsurePathAsync(path + "/conf/jobs");
        await other.CreateAsync(path + "/conf/jobs/Timeout", "30");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCoordination(client, path + "/conf");
        builder.Services.Configure<JobOptions>(builder.Configuration.GetSection("jobs"));
        using var host = builder.Build();
        var monitor = host.Services.GetRequiredService<IOptionsMonitor<JobOptions>>();
        Assert.Equal(30, monitor.CurrentValue.Timeout);
        await other.SetDataAsync(path + "/conf/jobs/Timeout", "60");
        await Wait.UntilAsync(() => monitor.CurrentValue.Timeout == 60, "the option is reloaded");
        proxy.Refuse();
        await ReachAsync(client, SessionState.Disconnected);
        Assert.Equal(60, monitor.CurrentValue.Timeout);
        await other.DeleteAsync(path + "/conf/jobs/Timeout");
        proxy.Restore();
        await Wait.UntilAsync(() => monitor.CurrentValue.Timeout == 0, "the deleted value is removed");
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Optional_configuration_loads_after_start_without_server()
    {
        await using var proxy = Network(ServerKind.Silo);
        await using var other = await ConnectAsync(ServerKind.Silo);
        string path = NewPath();
        await other.EnsurePathAsync(path);
        await other.CreateAsync(path + "/timeout", "30");
        proxy.Refuse();
        await using var client = new CoordinationClient(Options(proxy) with { RequestTimeout = TimeSpan.FromMilliseconds(100) });
        using var configuration = new ConfigurationManager();
        configuration.AddCoordination(client, path, optional: true, loadTimeout: TimeSpan.FromSeconds(1));
        Assert.Null(configuration["timeout"]);
        proxy.Restore();
        await Wait.UntilAsync(() => configuration["timeout"] == "30", "the value arrives");
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Leader_elected_service_runs_in_one_application(ServerKind kind)
    {
        string path = NewPath();
        var first = await StartAsync(kind, path);
        var leader = first.Services.GetServices<IHostedService>().OfType<Leader>().Single();
        await leader.Led.Task.WaitAsync(Soon);
        using var second = await StartAsync(kind, path);
        var next = second.Services.GetServices<IHostedService>().OfType<Leader>().Single();
        await using var client = await ConnectAsync(kind);
        await Wait.UntilAsync(async () => (await client.GetChildrenAsync(path)).Names.Count == 2, "both candidates are queued");
        Assert.False(next.Led.Task.IsCompleted);

        var health = await first.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(HealthStatus.Healthy, health.Status);
        var locks = first.Services.GetRequiredService<DistributedLockFactory>();
        await using (var handle = await locks.Get("daily").AcquireAsync())
            Assert.True(handle.IsHeld);
        Assert.Throws<ArgumentException>(() => locks.Get("a/b"));

        await first.StopAsync();
        await ((IAsyncDisposable)first).DisposeAsync();
        Assert.True(await next.Led.Task.WaitAsync(Soon) > await leader.Led.Task);
        await second.StopAsync();
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Configuration_can_create_its_own_client(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        string path = NewPath();
        await client.EnsurePathAsync(path + "/jobs");
        await client.CreateAsync(path + "/jobs/Timeout", "30");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        Assert.Throws<InvalidOperationException>(() => new ConfigurationBuilder().AddCoordination(path));
        builder.Configuration["ConnectionStrings:Coordination"] = Server(kind).HostAndPort;
        builder.Configuration.AddCoordination(path);
        Assert.Equal("30", builder.Configuration["jobs:timeout"]);
        await client.SetDataAsync(path + "/jobs/Timeout", "60");
        await Wait.UntilAsync(() => builder.Configuration["jobs:timeout"] == "60", "the option is reloaded");
        builder.Configuration.Dispose();
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Service_leads_again_after_its_session_ends(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var client = await ConnectAsync(Options(proxy));
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(client);
        builder.Services.AddSingleton(new Election(NewPath()));
        builder.Services.AddLeaderElectedService<Leader>();
        builder.Services.AddHealthChecks().AddCoordination();
        using var host = builder.Build();
        await host.StartAsync();
        var leader = host.Services.GetServices<IHostedService>().OfType<Leader>().Single();
        var health = host.Services.GetRequiredService<HealthCheckService>();
        long first = await leader.Led.Task.WaitAsync(Soon);
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);
        proxy.Refuse();
        await ReachAsync(client, SessionState.Disconnected);
        Assert.Equal(HealthStatus.Degraded, (await health.CheckHealthAsync()).Status);
        await SessionEnder.EndAsync(proxy, client.Session!);
        await Wait.UntilAsync(() => leader.LastToken > first, "the candidate leads again");
        Assert.Equal(1, leader.Lost);
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);
        await host.StopAsync();
    }

    [Fact]
    public async Task Health_check_fails_without_server()
    {
        var services = new ServiceCollection();
        services.AddLogging();
        services.AddCoordination($"127.0.0.1:{FreePort.Take()}");
        services.AddHealthChecks().AddCoordination();
        await using var provider = services.BuildServiceProvider();
        var health = await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
    }

    private async Task<IHost> StartAsync(ServerKind kind, string path)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        AddClient(builder, kind);
        builder.Services.AddSingleton(new Election(path));
        builder.Services.AddLeaderElectedService<Leader>();
        builder.Services.AddHealthChecks().AddCoordination();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    internal sealed record Election(string Path);

    internal sealed class Leader(ICoordinationClient client, Election election) : LeaderElectedService(client, election.Path)
    {
        private long _lastToken;
        private int _lost;

        public long LastToken => Interlocked.Read(ref _lastToken);

        public int Lost => Volatile.Read(ref _lost);

        public TaskCompletionSource<long> Led { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override async Task LeadAsync(Leadership lead, CancellationToken cancellationToken)
        {
            Led.TrySetResult(lead.FencingToken);
            Interlocked.Exchange(ref _lastToken, lead.FencingToken);
            await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (lead.LostToken.IsCancellationRequested)
                Interlocked.Increment(ref _lost);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    private sealed class JobOptions
    {
        public int Timeout { get; set; }
    }
}
