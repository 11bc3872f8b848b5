using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

namespace Coordination.Client.Hosting;

/// <summary>Adds queues and their workers. They use the application's <see cref="ICoordinationClient"/>.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The type parameters differ, so no call is ambiguous.")]
[SuppressMessage("ApiDesign", "RS0027", Justification = "The type parameters differ, so no call is ambiguous.")]
public static class QueueServiceCollectionExtensions
{
    private const string Root = "/queues";
    private const int MaxConcurrency = 1000;

    /// <summary>Adds a <see cref="DistributedQueue"/> as a service whose key is its name.</summary>
    /// <param name="services">The services.</param>
    /// <param name="name">A name below <c>/queues</c>, or a path that starts with a slash. Its children <c>queue</c> and
    /// <c>claims</c> have the elements and the claims.</param>
    /// <param name="options">The options; null for the defaults, or for those of another call for this queue. If
    /// <see cref="DistributedQueueOptions.MaxAttempts"/> is null, an element still has 15 attempts.</param>
    /// <exception cref="ArgumentException">The name is invalid, or another call has given the queue other options.</exception>
    public static IServiceCollection AddQueue(
        this IServiceCollection services, string name, DistributedQueueOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        string path = RecurringJobServiceCollectionExtensions.PathOf(Root, name);
        var queue = ServiceDescriptor.KeyedSingleton(name, (provider, _) => CreateQueue(provider, path));
        if (options is not null)
        {
            AddOptions(services, path, options);
            return services.Replace(queue);
        }
        services.TryAdd(queue);
        return services;
    }

    /// <summary>Adds a <see cref="DistributedQueue{T}"/> as a service whose key is its name.</summary>
    /// <typeparam name="T">The type of the elements.</typeparam>
    /// <param name="services">The services.</param>
    /// <param name="name">A name below <c>/queues</c>, or a path that starts with a slash.</param>
    /// <param name="typeInfo">The JSON contract, usually from a <c>JsonSerializerContext</c>.</param>
    /// <param name="options">The options, as for an untyped queue.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static IServiceCollection AddQueue<T>(
        this IServiceCollection services, string name, JsonTypeInfo<T> typeInfo, DistributedQueueOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(typeInfo);
        services.AddQueue(name, options).TryAddKeyedSingleton<DistributedQueue<T>>(
            name, (provider, _) => new(provider.GetRequiredKeyedService<DistributedQueue>(name), typeInfo));
        return services;
    }

    /// <summary>Adds a queue as <c>AddQueue</c> does, and a worker that processes its elements.</summary>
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
        CheckConcurrency(concurrency);
        services.AddQueue(name, options).TryAddScoped<TWorker>();
        ApplicationStop.Register(services);
        return services.AddSingleton<IHostedService>(provider =>
            new WorkerService<TWorker>(provider.GetRequiredKeyedService<DistributedQueue>(name), concurrency, provider));
    }

    /// <summary>Adds a typed queue as <c>AddQueue</c> does, and a worker that processes its elements.</summary>
    /// <typeparam name="TWorker">The work. It is added as a scoped service, unless it is a service already.</typeparam>
    /// <typeparam name="T">The type of the elements.</typeparam>
    /// <param name="services">The services.</param>
    /// <param name="name">The name of the queue.</param>
    /// <param name="typeInfo">The JSON contract, usually from a <c>JsonSerializerContext</c>.</param>
    /// <param name="concurrency">How many elements this instance processes at once, from 1 to 1,000.</param>
    /// <param name="options">The options of the queue.</param>
    /// <exception cref="ArgumentException">The name or the concurrency is invalid.</exception>
    public static IServiceCollection AddQueueWorker<[DynamicallyAccessedMembers(PublicConstructors)] TWorker, T>(
        this IServiceCollection services, string name, JsonTypeInfo<T> typeInfo, int concurrency = 1,
        DistributedQueueOptions? options = null)
        where TWorker : class, IQueueWorker<T>
    {
        CheckConcurrency(concurrency);
        services.AddQueue(name, typeInfo, options).TryAddScoped<TWorker>();
        ApplicationStop.Register(services);
        return services.AddSingleton<IHostedService>(provider =>
            new WorkerService<TWorker, T>(provider.GetRequiredKeyedService<DistributedQueue<T>>(name), concurrency, provider));
    }

    // A name and a path can mean the same queue, so the path is the key of the options.
    private static void AddOptions(IServiceCollection services, string path, DistributedQueueOptions options)
    {
        var earlier = services.Where(service => service.IsKeyedService && path.Equals(service.ServiceKey))
            .Select(static service => service.KeyedImplementationInstance).OfType<QueueOptions>().FirstOrDefault();
        if (earlier is null)
        {
            services.AddKeyedSingleton(path, new QueueOptions(options));
        }
        else if (earlier.Value != options)
        {
            throw new ArgumentException(
                $"the queue {path} is registered twice with different options: pass all options in one of the calls",
                nameof(options));
        }
    }

    private static DistributedQueue CreateQueue(IServiceProvider provider, string path)
    {
        var options = provider.GetKeyedService<QueueOptions>(path)?.Value ?? new DistributedQueueOptions();
        options = options with
        {
            MaxAttempts = options.MaxAttempts ?? DistributedQueueOptions.DefaultAttempts,
            Logger = options.Logger ?? provider.GetService<ILogger<DistributedQueue>>(),
            TimeProvider = options.TimeProvider ?? ApplicationClock.Of(provider),
        };
        return new DistributedQueue(provider.GetRequiredService<ICoordinationClient>(), $"{path}/queue", $"{path}/claims", options);
    }

    private static void CheckConcurrency(int concurrency)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(concurrency, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(concurrency, MaxConcurrency);
    }

    private sealed record QueueOptions(DistributedQueueOptions Value);

    private sealed class WorkerService<TWorker>(DistributedQueue queue, int concurrency, IServiceProvider provider)
        : LoopService(provider)
        where TWorker : class, IQueueWorker
    {
        protected override IEnumerable<Func<CancellationToken, CancellationToken, Task>> Loops => Enumerable.Repeat(
            (CancellationToken stopping, CancellationToken cancelled) => queue.RunAsync(WorkAsync, stopping, cancelled),
            concurrency);

        private Task WorkAsync(QueueItem item, CancellationToken cancellationToken) =>
            InScopeAsync(services => services.GetRequiredService<TWorker>().ProcessAsync(item, cancellationToken));
    }

    private sealed class WorkerService<TWorker, T>(DistributedQueue<T> queue, int concurrency, IServiceProvider provider)
        : LoopService(provider)
        where TWorker : class, IQueueWorker<T>
    {
        protected override IEnumerable<Func<CancellationToken, CancellationToken, Task>> Loops => Enumerable.Repeat(
            (CancellationToken stopping, CancellationToken cancelled) => queue.RunAsync(WorkAsync, stopping, cancelled),
            concurrency);

        private Task WorkAsync(T element, QueueItem item, CancellationToken cancellationToken) =>
            InScopeAsync(services => services.GetRequiredService<TWorker>().ProcessAsync(element, item, cancellationToken));
    }
}
