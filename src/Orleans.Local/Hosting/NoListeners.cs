using System.Net;
using Coordination.Hooks;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Hosting;

/// <summary>Replaces the listeners of Orleans, so that it opens no ports: no other process calls these grains.</summary>
internal sealed class NoListeners : IConnectionListenerFactory
{
    private volatile bool _isBound;

    public static void Install(IServiceCollection services)
    {
        services.AddSingleton<NoListeners>();
        // The service keys are internal to Orleans, but no other library registers a listener with a key.
        foreach (ServiceDescriptor listener in services.Where(IsKeyedListener).ToArray())
        {
            services.Remove(listener);
            services.AddKeyedSingleton<IConnectionListenerFactory>(
                listener.ServiceKey, static (provider, _) => provider.GetRequiredService<NoListeners>());
        }
    }

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        _isBound = true;
        return ValueTask.FromResult<IConnectionListener>(new Listener(endpoint));
    }

    /// <summary>Call it when Orleans has started.</summary>
    public void CheckBound()
    {
        if (!_isBound) throw OrleansHook.Failure(nameof(NoListeners), "the silo has used another listener, which can open a port");
    }

    private static bool IsKeyedListener(ServiceDescriptor service) =>
        service.ServiceType == typeof(IConnectionListenerFactory) && service.IsKeyedService;

    private sealed class Listener(EndPoint endpoint) : IConnectionListener
    {
        private readonly TaskCompletionSource<ConnectionContext?> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public EndPoint EndPoint => endpoint;

        public ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
            new(_closed.Task.WaitAsync(cancellationToken));

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            _closed.TrySetResult(null);
            return ValueTask.CompletedTask;
        }

        public ValueTask DisposeAsync() => UnbindAsync();
    }
}
