using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Database;

/// <summary>The append lock from the view of a silo. It is released after a timeout if its holder is idle.</summary>
/// <param name="database">The database.</param>
/// <param name="link">The connection to the database, which also identifies the silo.</param>
/// <param name="read">Reads the rows after a prefix in the database.</param>
internal sealed class SimulatedAppendLock(SimulatedDatabase database, DatabaseLink link, Func<LogTail, LogRange> read) : IAppendLock
{
    private const int MaxAttempts = 4;

    /// <inheritdoc/>
    public ValueTask<LogRange> ReadNextAsync(LogTail after) => link.CallAsync(null, () => read(after));

    /// <inheritdoc/>
    public async ValueTask<AppendLockGrant> TakeAsync(LogTail after)
    {
        AppendLockGrant grant = default;
        for (int i = 0; i < MaxAttempts && !grant.IsAcquired; i++)
            grant = await link.CallAsync(null, () => new AppendLockGrant(database.TryLock(link), read(after)));
        return grant;
    }

    /// <inheritdoc/>
    public async ValueTask ReleaseAsync()
    {
        try
        {
            await link.CallAsync(null, () =>
            {
                database.Unlock(link);
                return true;
            });
        }
        catch (LogUnavailableException)
        {
            // The lock has a timeout.
        }
    }
}
