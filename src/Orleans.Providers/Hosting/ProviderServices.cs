using Coordination.Client;
using Coordination.Providers.Records;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Serialization;

namespace Coordination.Providers.Hosting;

internal static partial class ProviderServices
{
    /// <summary>Adds the options of a provider, and checks them and their client when Orleans starts.</summary>
    public static IServiceCollection AddProvider<TOptions>(
        this IServiceCollection services, string name, Action<TOptions>? configure)
        where TOptions : CoordinationProviderOptions
    {
        services.AddOptions<TOptions>(name).Configure(options => configure?.Invoke(options));
        services.TryAddSingleton<RecordStores>();
        // Otherwise Orleans cannot send the client's exceptions to a remote caller, not even as inner exceptions.
        services.Configure<ExceptionSerializationOptions>(
            static options => options.SupportedNamespacePrefixes.Add(typeof(CoordinationException).Namespace!));
        return services.AddTransient<IConfigurationValidator>(
            provider => new Validator<TOptions>(provider, name));
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Warning}")]
    internal static partial void LogWarning(ILogger logger, string warning);

    private sealed class Validator<TOptions>(IServiceProvider services, string name) : IConfigurationValidator
        where TOptions : CoordinationProviderOptions
    {
        public void ValidateConfiguration()
        {
            services.GetRequiredService<RecordStores>().Open<TOptions>(name);
            foreach (string warning in services.GetRequiredService<IOptionsMonitor<TOptions>>().Get(name).Warnings)
                LogWarning(services.GetRequiredService<ILogger<TOptions>>(), warning);
        }
    }
}
