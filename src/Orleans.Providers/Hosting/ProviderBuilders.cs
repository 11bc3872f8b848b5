using Coordination.Client.Hosting;
using Coordination.Providers.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Providers;
using Orleans.Runtime;
using Orleans.Storage;

[assembly: RegisterProvider("Coordination", "Clustering", "Silo", typeof(ClusteringBuilder))]
[assembly: RegisterProvider("Coordination", "Clustering", "Client", typeof(ClusteringBuilder))]
[assembly: RegisterProvider("Coordination", "Reminders", "Silo", typeof(RemindersBuilder))]
[assembly: RegisterProvider("Coordination", "GrainStorage", "Silo", typeof(GrainStorageBuilder))]
[assembly: RegisterProvider("Coordination", "Reminders", "Client", typeof(UnusedByClients))]
[assembly: RegisterProvider("Coordination", "GrainStorage", "Client", typeof(UnusedByClients))]
// Aspire names the provider after the type of its resource.
[assembly: RegisterProvider("CoordinationContainer", "Clustering", "Silo", typeof(ClusteringBuilder))]
[assembly: RegisterProvider("CoordinationContainer", "Clustering", "Client", typeof(ClusteringBuilder))]
[assembly: RegisterProvider("CoordinationContainer", "Reminders", "Silo", typeof(RemindersBuilder))]
[assembly: RegisterProvider("CoordinationContainer", "GrainStorage", "Silo", typeof(GrainStorageBuilder))]

namespace Coordination.Providers.Hosting;

internal sealed class ClusteringBuilder : IProviderBuilder<ISiloBuilder>, IProviderBuilder<IClientBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection section) =>
        builder.UseCoordinationClustering(options => ProviderSection.Bind(section, builder.Configuration, options));

    public void Configure(IClientBuilder builder, string? name, IConfigurationSection section) =>
        builder.UseCoordinationClustering(options => ProviderSection.Bind(section, builder.Configuration, options));
}

internal sealed class RemindersBuilder : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection section) =>
        builder.UseCoordinationReminderService(options => ProviderSection.Bind(section, builder.Configuration, options));
}

internal sealed class GrainStorageBuilder : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection section)
    {
        builder.AddCoordinationGrainStorage(name!, options => ProviderSection.Bind(section, builder.Configuration, options));
        if (section["SerializerKey"] is { Length: > 0 } key)
        {
            builder.Services.AddOptions<CoordinationGrainStorageOptions>(name).Configure<IServiceProvider>(
                (options, services) => options.GrainStorageSerializer = services.GetKeyedService<IGrainStorageSerializer>(key)
                    ?? throw new OrleansConfigurationException(
                        $"{section.Path}:SerializerKey is '{key}', but no IGrainStorageSerializer has that key"));
        }
    }
}

/// <summary>Lets an Orleans client share the configuration of its silos. Orleans requires a builder for each section.</summary>
internal sealed class UnusedByClients : IProviderBuilder<IClientBuilder>
{
    public void Configure(IClientBuilder builder, string? name, IConfigurationSection section)
    {
    }
}

/// <summary>Reads the section of a provider, with the keys that Orleans' own providers have.</summary>
internal static class ProviderSection
{
    private static readonly string[] _orleansKeys = ["ProviderType", "ConnectionName", "SerializerKey"];

    public static void Bind(IConfigurationSection section, IConfiguration configuration, CoordinationProviderOptions options)
    {
        ClientKeys.ExpectUnit(section.GetSection(nameof(options.OperationTimeout)));
        section.Bind(options);
        string[] known = [.. _orleansKeys, .. options.GetType().GetProperties().Select(static property => property.Name)];
        options.Warnings =
        [
            .. section.GetChildren().Where(child => !known.Contains(child.Key, StringComparer.OrdinalIgnoreCase))
                .Select(child => $"Ignoring the unknown key {child.Path}; the keys are {string.Join(", ", known.Order())}"),
        ];
        if (options.ConnectionString is null && section["ConnectionName"] is { Length: > 0 } name)
        {
            options.ConnectionString = configuration.GetConnectionString(name) ?? throw new OrleansConfigurationException(
                $"{section.Path}:ConnectionName is '{name}', but ConnectionStrings:{name} is not configured");
            options.Configured = (options.ConnectionString, name);
        }
        else
        {
            options.Configured = (section[nameof(options.ConnectionString)], null);
        }
    }
}
