using Coordination.Logging;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;

namespace Coordination.Client.Gateways;

/// <summary>The log of the Orleans client that connects to Coordination's silos.</summary>
/// <remarks>The application's <see cref="ILoggerFactory"/> stays as it is, and receives the messages. Only the services of that
/// Orleans client write through this filter.</remarks>
internal sealed class ClientLogFilter : OrleansLogFilter, ILifecycleParticipant<IClusterClientLifecycle>
{
    private readonly CancellationToken _applicationStopping;
    private volatile bool _isStopping;

    private ClientLogFilter(RepetitionLimit loggers, IHostApplicationLifetime? lifetime)
        : base(loggers) => _applicationStopping = lifetime?.ApplicationStopping ?? default;

    /// <summary>Call it when the services of the Orleans client were added.</summary>
    public static void Install(IServiceCollection services)
    {
        services.AddSingleton(
            static provider => new RepetitionLimit(provider.GetRequiredService<ILoggerFactory>(), TimeProvider.System));
        services.AddSingleton(static provider =>
            new ClientLogFilter(provider.GetRequiredService<RepetitionLimit>(), provider.GetService<IHostApplicationLifetime>()));
        services.AddSingleton<ILifecycleParticipant<IClusterClientLifecycle>>(
            static provider => provider.GetRequiredService<ClientLogFilter>());
        for (int i = 0; i < services.Count; i++)
        {
            if (services[i] is { IsKeyedService: false, ImplementationType: { } type } service && IsLoggingPartOfOrleans(type))
            {
                services[i] = new ServiceDescriptor(
                    service.ServiceType, provider => ActivatorUtilities.CreateInstance(new FilteredServices(provider), type),
                    service.Lifetime);
            }
        }
    }

    public void Participate(IClusterClientLifecycle lifecycle) => lifecycle.Subscribe(
        nameof(ClientLogFilter), ServiceLifecycleStage.Active, static _ => Task.CompletedTask, BeginStopAsync);

    // A client cannot tell the stop of a silo from its crash, so it knows only its own stop.
    protected override bool IsPlanned(string category, string message, Exception? failure) =>
        _isStopping ? CanFollowStop(failure)
        : _applicationStopping.IsCancellationRequested && failure?.GetBaseException() is OperationCanceledException;

    private static bool IsLoggingPartOfOrleans(Type service) =>
        service.Assembly == typeof(IClusterClient).Assembly && !service.IsGenericType && service.GetConstructors() is [var only]
        && only.GetParameters().Any(static one => one.ParameterType == typeof(ILoggerFactory) || IsTypedLogger(one.ParameterType));

    private static bool IsTypedLogger(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ILogger<>);

    private Task BeginStopAsync(CancellationToken cancellationToken)
    {
        _isStopping = true;
        return Task.CompletedTask;
    }

    // The application's services, with this log. Orleans creates some of its parts with the provider that it has received.
    private sealed class FilteredServices(IServiceProvider application) : IKeyedServiceProvider
    {
        private readonly ClientLogFilter _filter = application.GetRequiredService<ClientLogFilter>();

        public object? GetService(Type serviceType) =>
            serviceType == typeof(IServiceProvider) ? this
            : serviceType == typeof(ILoggerFactory) ? _filter
            : IsTypedLogger(serviceType) ? CreateLogger(serviceType.GenericTypeArguments)
            : application.GetService(serviceType);

        public object? GetKeyedService(Type serviceType, object? serviceKey) =>
            ((IKeyedServiceProvider)application).GetKeyedService(serviceType, serviceKey);

        public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
            application.GetRequiredKeyedService(serviceType, serviceKey);

        private object? CreateLogger(Type[] category) =>
            Activator.CreateInstance(typeof(Logger<>).MakeGenericType(category), _filter);
    }
}
