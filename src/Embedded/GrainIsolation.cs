using Coordination.Grains.Setup;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;

namespace Coordination.Embedded;

/// <summary>Keeps the grain classes of the application and of the server apart. Orleans adds all classes of the process to each
/// silo, where any of its clients could activate them.</summary>
internal static class GrainIsolation
{
    /// <param name="services">The services of the application.</param>
    public static void ExcludeServerGrains(this IServiceCollection services) =>
        services.PostConfigure<GrainTypeOptions>(static grains => grains.Classes.RemoveWhere(IsOfServer));

    /// <param name="services">The services of the server's Orleans.</param>
    public static void ExcludeApplicationGrains(this IServiceCollection services) =>
        services.PostConfigure<GrainTypeOptions>(
            static grains => grains.Classes.RemoveWhere(static type => !IsOfServer(type) && !IsOfOrleans(type)));

    private static bool IsOfServer(Type type) => type.Assembly == typeof(GrainServices).Assembly;

    private static bool IsOfOrleans(Type type) =>
        type.Assembly.GetName().Name is "Orleans.Runtime" or "Orleans.Core" or "Orleans.Reminders" or "Orleans.Dashboard";
}
