using System.Diagnostics.CodeAnalysis;
using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

namespace Coordination.Client.Hosting;

/// <summary>Adds queues and their workers. They use the application's <see cref="ICoordinationClient"/>.</summary>
public static class QueueServiceCollectionExtensions
{
    private const string Root = "/queues";
    private const int DefaultAttempts = 5;
    private const int MaxConcurrency = 1000;

    /// <summary>Adds a <see cref="DistributedQueue"/> as a service whose key is its name.</summary>
    /// <param name="services">The services.</param>
    /// <param name="name">A name below <c>/queues</c>, or a path that starts with a slash. Its children <c>queue</c> and
    /// <c>claims</c> have the elements and the claims.</param>
    /// <param name="options">The options; null for the defaults, or for those of another call with this name. Without
    /// <see cref="DistributedQueueOptions.MaxAttempts"/>, an element has 5 attempts.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static IServiceCollection AddQueue(
        this IServiceCollection services, string name, DistributedQueueOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        string path = RecurringJobServiceCollectionExtensions.PathOf(Root, name);
        var queue = ServiceDescriptor.KeyedSingleton(name, (provider, _) => new DistributedQueue(
            provider.GetRequiredService<ICoordinationClient>(), $"{path}/queue", $"{path}/claims",
            (options ?? new DistributedQueueOptions()) with
            {
                MaxAttempts = options?.MaxAttempts ?? DefaultAttempts,
                Logger = options?.Logger ?? provider.GetService<ILogger<DistributedQueue>>(),
            }));
        if (options is not null)
            return services.Replace(queue);
        services.TryAdd(queue);
        return services;
    }

    /// <summary>Adds a queue as <see cref="AddQueue"/> does, and a worker that processes its elements.</summary>
    /// <typeparam name="TWorker">The work. It is added as a scoped service, unless it is a service already.</typeparam>
    /// <param name="services">The services.</param>
    /// <param name="name">The name of the queue.</param>
    /// <param name="concurrency">How many elements this instance processes at once, from 1 to 1,000.</param>
    /// <param name="options">The options of the queue.</param>
    /// <exception cref="ArgumentException">The name or the concurrency is invalid.</exception>
    public static IServiceCollection AddQueueWorker<[DynamicallyAccessedMembers(PublicConstructors)] TWorker>(
        this IServiceCollection services, string name, int concurrency = 1, DistributedQueueOptions? options = null)
        where TWorker : class, IQueueWorker
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(concurrency, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(concurrency, MaxConcurrency);
        services.AddQueue(name, options).TryAddScoped<TWorker>();
        services.TryAddSingleton<ApplicationStop>();
        return services.AddSingleton<IHostedService>(provider => new QueueWorkerService<TWorker>(
            provider.GetRequiredKeyedService<DistributedQueue>(name), concurrency,
            provider));
    }

    private sealed class QueueWorkerService<TWorker>(
        DistributedQueue queue, int concurrency, IServiceProvider provider)
        : LoopService(provider)
        where TWorker : class, IQueueWorker
    {
        protected override IEnumerable<Func<CancellationToken, CancellationToken, Task>> Loops => Enumerable.Repeat(
            (CancellationToken stopping, CancellationToken _) => queue.RunAsync(
                (item, token) => InScopeAsync(services => services.GetRequiredService<TWorker>().ProcessAsync(item, token)),
                stopping),
            concurrency);
    }
}
