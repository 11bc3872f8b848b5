using Orleans.Dashboard;

namespace Coordination.Silo.Http.ConsoleHosting;

/// <summary>Orleans' own dashboard with the statistics of grains. <see cref="ConsoleHost"/> checks the access to it.</summary>
internal static class OrleansDashboard
{
    public const string Path = "/orleans";

    public static void Add(WebApplicationBuilder builder)
    {
        int first = builder.Services.Count;
        // Its trace would show the silo's log to every reader.
        builder.UseOrleans(static silo => silo.AddDashboard(static dashboard => dashboard.HideTrace = true));
        foreach (var hosted in builder.Services.Skip(first)
            .Where(static service => service.ServiceType == typeof(IHostedService)).ToList())
        {
            builder.Services.Remove(hosted);
            builder.Services.AddSingleton<IHostedService>(provider => new StartAfterOrleans(() => (IHostedService)(
                hosted.ImplementationFactory?.Invoke(provider)
                    ?? ActivatorUtilities.CreateInstance(provider, hosted.ImplementationType!))));
        }
    }

    public static void Map(WebApplication app) => app.MapOrleansDashboard(Path);

    // The dashboard calls grains when it starts, and a silo starts Orleans after its other services.
    private sealed class StartAfterOrleans(Func<IHostedService> create) : IHostedLifecycleService
    {
        private IHostedService? _service;

        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => (_service = create()).StartAsync(cancellationToken);

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => _service?.StopAsync(cancellationToken) ?? Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
