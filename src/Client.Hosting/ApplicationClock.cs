using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Client.Hosting;

internal static class ApplicationClock
{
    /// <summary>The clock of schedules and delays: the client's own option if it is set, otherwise the container's.</summary>
    internal static TimeProvider Of(IServiceProvider services)
    {
        var own = services.GetRequiredService<ICoordinationClient>().TimeProvider;
        return own == TimeProvider.System ? services.GetService<TimeProvider>() ?? own : own;
    }
}
