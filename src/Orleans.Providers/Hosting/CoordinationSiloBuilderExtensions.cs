using Coordination.Providers.Clustering;
using Coordination.Providers.Hosting;
using Coordination.Providers.Reminders;
using Coordination.Providers.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Providers;
using Orleans.Runtime.Hosting;
using Orleans.Storage;

namespace Orleans.Hosting;

/// <summary>Stores the data of an application's silos in Coordination or Apache ZooKeeper.</summary>
/// <remarks>By default, the providers use the application's <see cref="Coordination.Client.ICoordinationClient"/>.</remarks>
public static class CoordinationSiloBuilderExtensions
{
    /// <summary>Stores the membership table of the cluster.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="configure">Changes the options; null for no changes.</param>
    /// <remarks>The start of the silo waits for the servers, at most for
    /// <see cref="ClusterMembershipOptions.MaxJoinAttemptTime"/>.</remarks>
    public static ISiloBuilder UseCoordinationClustering(
        this ISiloBuilder builder, Action<CoordinationClusteringOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddProvider(Options.DefaultName, configure).AddSingleton<IMembershipTable, CoordinationMembershipTable>();
        SiloStop.Install(builder.Services);
        return builder;
    }

    /// <summary>Enables reminders, and stores them.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="configure">Changes the options; null for no changes.</param>
    public static ISiloBuilder UseCoordinationReminderService(
        this ISiloBuilder builder, Action<CoordinationReminderOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddProvider(Options.DefaultName, configure).AddSingleton<IReminderTable, CoordinationReminderTable>();
        return builder.AddReminders();
    }

    /// <summary>Stores the state of grains that name no storage.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="configure">Changes the options; null for no changes.</param>
    public static ISiloBuilder AddCoordinationGrainStorageAsDefault(
        this ISiloBuilder builder, Action<CoordinationGrainStorageOptions>? configure = null) =>
        builder.AddCoordinationGrainStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, configure);

    /// <summary>Stores the state of grains that name this storage.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="name">The name of the storage. It is part of the znodes' paths, so each name has its own data.</param>
    /// <param name="configure">Changes the options; null for no changes.</param>
    public static ISiloBuilder AddCoordinationGrainStorage(
        this ISiloBuilder builder, string name, Action<CoordinationGrainStorageOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        builder.Services.TryAddEnumerable(ServiceDescriptor.Transient<
            IPostConfigureOptions<CoordinationGrainStorageOptions>,
            DefaultStorageProviderSerializerOptionsConfigurator<CoordinationGrainStorageOptions>>());
        builder.Services.AddProvider(name, configure).AddGrainStorage(
            name, static (services, name) => ActivatorUtilities.CreateInstance<CoordinationGrainStorage>(services, name));
        return builder;
    }
}
