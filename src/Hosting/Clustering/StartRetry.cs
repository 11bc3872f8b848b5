using System.Data.Common;
using Coordination.Server.Background;
using Coordination.Storage;

namespace Coordination.Hosting.Clustering;

/// <summary>Retries the database calls of Orleans while it starts. Otherwise an outage would fail the start, and the
/// next one could come long after the database is back.</summary>
internal sealed class StartRetry(OrleansIncarnation orleans, IHostApplicationLifetime lifetime, BackgroundTasks tasks)
{
    private static readonly TimeSpan _delay = TimeSpan.FromMilliseconds(500);

    private readonly BackgroundTask _task = tasks.Get("start of Orleans");

    public async Task<T> CallAsync<T>(Func<Task<T>> call)
    {
        while (true)
        {
            try
            {
                var result = await call();
                _task.Succeeded();
                return result;
            }
            catch (Exception failure) when (IsOutage(failure) && !orleans.HasStarted)
            {
                _task.Failed(failure);
                await Task.Delay(_delay, lifetime.ApplicationStopping);
            }
        }
    }

    // Other errors, such as a missing privilege, are not retried. A server that stops closes its connections with 57P01 or 57P02.
    public static bool IsOutage(Exception failure) =>
        failure is TimeoutException or LogUnavailableException or DbException { IsTransient: true }
            or DbException { SqlState: "57P01" or "57P02" };

    public Task CallAsync(Func<Task> call) => CallAsync(async () =>
    {
        await call();
        return true;
    });
}
