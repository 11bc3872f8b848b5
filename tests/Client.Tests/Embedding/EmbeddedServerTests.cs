using Coordination.Client.Hosting;
using Coordination.Client.Tests.Providers;
using Coordination.Embedded;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;

namespace Coordination.Client.Tests.Embedding;

/// <summary>A standalone server in an application.</summary>
public sealed class EmbeddedServerTests : EmbeddingTest
{
    private static readonly CreateOptions s_ephemeral = CreateOptions.Ephemeral;

    [Fact]
    public async Task Server_outlives_the_hosted_services_and_closes_their_session()
    {
        var first = await StartAsync([], static builder => builder.Services.AddHostedService<WritingService>());
        await first.Client.CreateAsync("/alive", "", s_ephemeral);
        var health = await first.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(HealthStatus.Healthy, health.Entries["Coordination.Client"].Status);
        await first.StopAsync();
        Assert.Empty(first.Log.Warnings);
        Assert.Single(first.Log.Messages, static message => message.StartsWith("Application started", StringComparison.Ordinal));

        // A client also works before the start of its host.
        var children = await Create([]).Client.GetChildrenAsync("/");
        Assert.Equal(["starting", "stopped", "zookeeper"], children.Names.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Live_configuration_reads_from_the_server_when_the_host_starts()
    {
        var first = await StartAsync([]);
        await first.Client.EnsurePathAsync("/conf");
        await first.Client.CreateAsync("/conf/timeout", "30");
        // The folder is in use, and the configuration must not wait for a server that has failed.
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => Wait.ForAsync(Task.Run(() => StartAsync([], Add))));
        Assert.StartsWith("The Coordination server cannot start: ", failure.Message);
        await DisposeAsync(first);

        var second = await StartAsync([], Add);
        var settings = second.Services.GetRequiredService<IConfiguration>();
        Assert.Equal("30", settings["timeout"]);
        await second.Client.SetDataAsync("/conf/timeout", "60");
        await Wait.UntilAsync(() => settings["timeout"] == "60");
        await second.StopAsync();
        Assert.DoesNotContain(second.Log.Warnings, static line => line.Contains("Cannot read"));

        static void Add(HostApplicationBuilder builder) => builder.Configuration.AddCoordination("/conf", Timeout.InfiniteTimeSpan);
    }

    [Fact]
    public async Task Options_open_ports_and_configure_the_client()
    {
        var (port, http) = (FreePort.Take(), FreePort.Take());
        var application = await StartAsync(
            [$"client-port={port}", $"HttpPort={http}", "JuteMaxBuffer=3000000", "Client:SessionTimeout=00:00:25"]);
        await application.Client.CreateAsync("/large", new byte[2_000_000]);
        Assert.Equal(TimeSpan.FromSeconds(25), application.Client.Session!.Timeout);
        await using var other = await Wait.ForAsync(CoordinationClient.ConnectAsync($"127.0.0.1:{port}"));
        Assert.Equal(2_000_000, (await other.GetDataAsync("/large")).Data.Length);
        using var browser = new HttpClient();
        Assert.Equal("ready\n", await browser.GetStringAsync($"http://127.0.0.1:{http}/healthz/ready"));
    }

    [LinuxFact]
    public async Task Tool_finds_the_local_superuser_in_the_data_folder()
    {
        int port = FreePort.Take();
        var application = await StartAsync([$"ClientPort={port}"]);
        await application.Client.SyncAsync("/");
        string file = Assert.Single(Directory.GetFiles(Folder.Combine("data"), "coordination-superuser-*"));

        var run = await ToolRun.RunAsync($"127.0.0.1:{port}", "backup", Folder.Combine("backup"));

        Assert.True(run.ExitCode == 0, run.Error);
        await application.StopAsync();
        Assert.False(File.Exists(file));
    }

    [Theory]
    [InlineData("unknown option Coordination:Ensembel; did you mean Ensemble?", "Ensembel=1=127.0.0.1:1")]
    [InlineData("TickTime is soon, but must be a number", "TickTime=soon")]
    [InlineData("are the same option", "TickTime=100", "tick-time=200")]
    [InlineData("Coordination:Ensemble must be a single value", "Ensemble:0=1=127.0.0.1:1")]
    [InlineData("FourLetterWords contains what", "FourLetterWords:0=ruok", "FourLetterWords:1=what")]
    [InlineData("ServerId needs Ensemble", "ServerId=1")]
    [InlineData("ServerId is 2, but Ensemble lists 1", "Ensemble=1=127.0.0.1:1", "ServerId=2")]
    [InlineData("GatewayPort needs SiloPort", "Ensemble=1=127.0.0.1:1", "ServerId=1", "GatewayPort=1")]
    public async Task Invalid_options_fail_the_start(string expected, params string[] options)
    {
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(options));
        Assert.StartsWith("The Coordination server cannot start: ", failure.Message);
        Assert.Contains(expected, failure.Message);
    }

    [Fact]
    public async Task Folder_in_use_fails_the_start()
    {
        var first = await StartAsync([]);
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync([]));
        Assert.Contains(Folder.Path, failure.Message);
        await first.Client.CreateAsync("/unharmed");
    }

    [Fact]
    public void Second_client_is_rejected()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination("unused");
        var failure = Assert.Throws<InvalidOperationException>(() => builder.AddCoordinationServer());
        Assert.Contains("AddKeyedCoordination", failure.Message);
    }

    [Fact]
    public async Task Copy_with_a_connection_string_and_no_id_is_a_client()
    {
        int port = FreePort.Take();
        var server = await StartAsync([$"ClientPort={port}"]);
        var copy = await StartAsync(
            [$"DataDir={Folder.Combine("unused")}", "Ensemble=1=127.0.0.1:1"],
            builder => builder.Configuration["ConnectionStrings:Coordination"] = $"127.0.0.1:{port}");
        await copy.Client.CreateAsync("/copy", "", s_ephemeral);
        Assert.NotNull(await server.Client.ExistsAsync("/copy"));
        await copy.StopAsync();
        Assert.Null(await server.Client.ExistsAsync("/copy"));
        Assert.False(Directory.Exists(Folder.Combine("unused")));
    }

    [Fact]
    public async Task Documented_options_and_client_settings_apply()
    {
        string json = await DocumentationPage.ReadBlockAsync("docs/develop/embedding.md", "EnsembleSecretFile");
        string file = Folder.Combine("appsettings.json");
        await File.WriteAllTextAsync(file, json);
        string secret = Folder.Combine("secret");
        await File.WriteAllTextAsync(secret, "the secret of the servers");
        // The page's servers are on other machines, so this one runs alone.
        var application = await StartAsync([], builder => builder.Configuration.AddJsonFile(file).AddCommandLine(
        [
            $"Coordination:Ensemble=1=127.0.0.1:{FreePort.Take()}", "Coordination:ServerId=1",
            $"Coordination:EnsembleSecretFile={secret}",
            $"Coordination:DataDir={Folder.Combine("data")}", "Coordination:ClientPort=0", "Coordination:NoFounding=false",
        ]));
        Assert.Equal(TimeSpan.FromSeconds(15), (await Wait.ForAsync(application.Client.ConnectedAsync())).Timeout);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Silos_of_the_application_and_the_server_have_separate_grains()
    {
        int gateway = FreePort.Take();
        var application = await StartAsync([$"GatewayPort={gateway}"], EmbeddedApplication.AddSilo);
        Assert.Equal(1, await application.Grains.GetGrain<ICounterGrain>("a").AddAsync());
        Assert.DoesNotContain(
            application.Services.GetRequiredService<IOptions<GrainTypeOptions>>().Value.Classes,
            static type => type.Assembly.GetName().Name == "Coordination.Grains");
        using var outside = Host.CreateEmptyApplicationBuilder(null)
            .UseOrleansClient(client => client.UseLocalhostClustering(gateway, "coordination", "coordination")).Build();
        await Wait.ForAsync(outside.StartAsync());
        var grains = outside.Services.GetRequiredService<IGrainFactory>();
        var options = new CoordinationClientOptions { ConnectionString = "/" }.UseOrleans(grains);
        await using (var client = await Wait.ForAsync(CoordinationClient.ConnectAsync(options)))
            Assert.NotNull(await client.ExistsAsync("/orleans"));
        await Assert.ThrowsAsync<ArgumentException>(() => ScriptGrain.CallAsync(
            grains.GetGrain<IScriptGrain>(Guid.NewGuid()), static _ => Task.CompletedTask));
        await outside.StopAsync();

        // The silo has recorded its end, so the server has stopped after it.
        await application.StopAsync();
        var table = await Create([], EmbeddedApplication.AddSilo).Services.GetRequiredService<IMembershipTable>().ReadAllAsync();
        Assert.Equal(SiloStatus.Dead, Assert.Single(table.Members).Item1.Status);
    }

    // Writes in the first and in the last step of a host.
    private sealed class WritingService(ICoordinationClient client) : IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken) => client.CreateAsync("/starting").AsTask();

        public Task StoppedAsync(CancellationToken cancellationToken) => client.CreateAsync("/stopped").AsTask();

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
