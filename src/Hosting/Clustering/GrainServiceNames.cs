using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Serialization.TypeSystem;
using Orleans.Services;

namespace Coordination.Hosting.Clustering;

/// <summary>Gives grain services the names that they have in silos of 0.8.0, which call ours during an upgrade.</summary>
/// <remarks>A rename takes two releases: the first must answer to both names.</remarks>
/// <remarks>Orleans derives the id of a grain service, and the names of its requests, from the namespace and the assembly of its
/// interface. So the interfaces keep their namespaces, and messages name Coordination.Silo as their assembly.</remarks>
internal static class GrainServiceNames
{
    private const string Released = "Coordination.Silo";

    public static void AddGrainService<TInterface, TService>(this IServiceCollection services)
        where TService : GrainService, TInterface
    {
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ITypeConverter, Converter>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ITypeNameFilter, Converter>());
        services.AddSingleton<IGrainService>(
            static provider => ActivatorUtilities.CreateInstance<TService>(provider, IdOf<TInterface>(SiloAddress.Zero)));
    }

    public static T GrainServiceAt<T>(this IServiceProvider services, SiloAddress silo)
        where T : IGrainService => services.GetRequiredService<IGrainFactory>().GetGrain<T>(IdOf<T>(silo));

    private static GrainId IdOf<T>(SiloAddress silo) => GrainId.Create(
        $"{GrainTypePrefix.GrainServicePrefix}{StableHash.ComputeHash($"{typeof(T)},{Released}"):X8}", silo.ToParsableString());

    private sealed class Converter : ITypeConverter, ITypeNameFilter
    {
        public bool? IsTypeNameAllowed(string typeName, string assemblyName) =>
            assemblyName == Released && TryParse($"{typeName},{Released}", out _) ? true : null;

        // The name of a generated request contains that of its interface.
        public bool TryFormat(Type type, out string formatted)
        {
            bool isRequest = type.Namespace?.StartsWith($"OrleansCodeGen.{Released}.", StringComparison.Ordinal) == true;
            formatted = isRequest ? RuntimeTypeNameFormatter.Format(type).Replace(",Coordination.Hosting]", $",{Released}]") : "";
            return isRequest;
        }

        public bool TryParse(string formatted, out Type type)
        {
            type = formatted.Split(',') is [var name, Released] ? typeof(Converter).Assembly.GetType(name)! : null!;
            return typeof(IGrainService).IsAssignableFrom(type);
        }
    }
}
