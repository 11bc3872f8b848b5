using Coordination.Client.Diagnostics;

namespace Coordination.Client.Hosting;

/// <summary>Passes <see cref="BackgroundRequests"/> on to packages that do not see the client's internals.</summary>
internal static class ProviderRequests
{
    /// <inheritdoc cref="BackgroundRequests.Begin"/>
    internal static void BeginBackground() => BackgroundRequests.Begin();
}
