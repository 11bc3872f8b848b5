using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Hosting;

namespace Orleans.Local.Tests.Hosting;

/// <summary>Runs the grains of this assembly by AddLocalOrleans.</summary>
public sealed class LocalHost : IAsyncDisposable
{
    private readonly ServiceProvider _services;
    private IHostedService[] _started = [];

    public LocalHost(
        Action<LocalOrleansOptions>? configure = null, TimeProvider? time = null, Action<IServiceCollection>? change = null)
    {
        ServiceCollection services = new();
        if (time is not null) services.AddSingleton(time);
        services.AddLocalOrleans(options => options.GrainAssemblies.Add(typeof(LocalHost).Assembly));
        if (configure is not null) services.AddLocalOrleans(configure);
        change?.Invoke(services);
        _services = services.BuildServiceProvider();
    }

    public IGrainFactory Grains => _services.GetRequiredService<IGrainFactory>();

    public static async Task<LocalHost> StartAsync(Action<LocalOrleansOptions>? configure = null, TimeProvider? time = null)
    {
        var host = new LocalHost(configure, time);
        try
        {
            await host.StartAsync();
            return host;
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }

    public async Task StartAsync()
    {
        _started = [.. _services.GetServices<IHostedService>()];
        foreach (IHostedService service in _started) await service.StartAsync(CancellationToken.None);
    }

    public async Task StopAsync()
    {
        foreach (IHostedService service in _started) await service.StopAsync(CancellationToken.None);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await _services.DisposeAsync();
    }
}
