using System.Net;
using System.Threading.Channels;
using Coordination.Embedded;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Hosting;
using Orleans.Runtime;

namespace Coordination.Client.Tests.Embedding;

/// <summary>An application with a server, in this process.</summary>
public sealed class EmbeddedApplication : IAsyncDisposable
{
    private readonly IHost _host;
    private Task? _stop;

    /// <param name="options">The section Coordination, such as <c>ServerId=1</c>.</param>
    /// <param name="configure">Adds what comes before the server.</param>
    public EmbeddedApplication(IEnumerable<string> options, Action<HostApplicationBuilder>? configure = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(
            new HostApplicationBuilderSettings { Args = [.. options.Select(static option => $"--Coordination:{option}")] });
        builder.Logging.AddProvider(Log);
        configure?.Invoke(builder);
        builder.AddCoordinationServer();
        _host = builder.Build();
    }

    public IServiceProvider Services => _host.Services;

    public ICoordinationClient Client => Services.GetRequiredService<ICoordinationClient>();

    public IGrainFactory Grains => Services.GetRequiredService<IGrainFactory>();

    public CancellationToken Stopping => Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;

    internal RecordedLog Log { get; } = new();

    /// <summary>Adds a silo with all providers.</summary>
    public static void AddSilo(HostApplicationBuilder builder) => builder.UseOrleans(static silo => silo
        .ConfigureEndpoints(IPAddress.Loopback, FreePort.Take(), gatewayPort: 0)
        .UseCoordinationClustering().UseCoordinationReminderService().AddCoordinationGrainStorageAsDefault()
        .Services.AddSingleton(Channel.CreateUnbounded<SiloAddress>()));

    public Task StartAsync() => Wait.ForAsync(_host.StartAsync());

    public Task StopAsync() => StopAsync(waitsForOthers: true);

    /// <param name="waitsForOthers">False for a shutdown timeout that has passed.</param>
    public Task StopAsync(bool waitsForOthers) => _stop ??= Wait.ForAsync(_host.StopAsync(new CancellationToken(!waitsForOthers)));

    public async ValueTask DisposeAsync()
    {
        if (_stop is null && Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested)
            await StopAsync();
        await Wait.ForAsync(((IAsyncDisposable)_host).DisposeAsync().AsTask());
    }
}

/// <summary>Owns the applications of a test and their folders.</summary>
public abstract class EmbeddingTest : IAsyncLifetime
{
    private readonly List<EmbeddedApplication> _applications = [];

    protected TemporaryDirectory Folder { get; } = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public virtual async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_applications.Select(static application => application.DisposeAsync().AsTask()));
        Folder.Dispose();
    }

    /// <summary>Creates an application. Unless the options name a folder, all have the same.</summary>
    protected EmbeddedApplication Create(string[] options, Action<HostApplicationBuilder>? configure = null)
    {
        _applications.Add(new EmbeddedApplication([$"DataDir={Folder.Combine("data")}", .. options], configure));
        return _applications[^1];
    }

    protected async Task<EmbeddedApplication> StartAsync(string[] options, Action<HostApplicationBuilder>? configure = null)
    {
        var application = Create(options, configure);
        await application.StartAsync();
        return application;
    }

    /// <summary>Disposes an application before the end of the test.</summary>
    protected async Task DisposeAsync(EmbeddedApplication application)
    {
        _applications.Remove(application);
        await application.DisposeAsync();
    }
}
