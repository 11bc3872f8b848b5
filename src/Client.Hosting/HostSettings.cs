using Microsoft.Extensions.Options;

namespace Coordination.Client.Hosting;

/// <summary>Reads the application's <c>HostOptions</c>. A reference to their package would force its version and its many
/// dependencies on each application.</summary>
internal static class HostSettings
{
    private const string HostOptions = "Microsoft.Extensions.Hosting.HostOptions, Microsoft.Extensions.Hosting";
    private const string HostOptionsService =
        $"Microsoft.Extensions.Options.IOptions`1[[{HostOptions}]], Microsoft.Extensions.Options";

    /// <returns>Null if the application has no such options.</returns>
    internal static TimeSpan? ShutdownTimeout(IServiceProvider services) => Find(services) is { } options
        ? Type.GetType(HostOptions)?.GetProperty("ShutdownTimeout")?.GetValue(options) as TimeSpan?
        : null;

    /// <summary>Whether the exception of a background service stops the host, as it does by default.</summary>
    internal static bool FailureStopsHost(IServiceProvider services) => Find(services) is not { } options
        || Type.GetType(HostOptions)?.GetProperty("BackgroundServiceExceptionBehavior")?.GetValue(options)?.ToString() != "Ignore";

    private static object? Find(IServiceProvider services) =>
        Type.GetType(HostOptionsService) is { } type ? (services.GetService(type) as IOptions<object>)?.Value : null;
}
