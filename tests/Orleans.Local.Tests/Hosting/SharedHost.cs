namespace Orleans.Local.Tests.Hosting;

/// <summary>One host for all tests of a class.</summary>
public sealed class SharedHost : IAsyncLifetime
{
    private LocalHost? _host;

    public IGrainFactory Grains => _host!.Grains;

    public async ValueTask InitializeAsync() => _host = await LocalHost.StartAsync();

    public async ValueTask DisposeAsync() => await _host!.DisposeAsync();
}
