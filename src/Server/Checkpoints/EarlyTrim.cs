using Coordination.Server.Backups;
using Coordination.Storage;

namespace Coordination.Server.Checkpoints;

/// <summary>Limits a trim below the configured retention to the rows whose loss helps the disk.</summary>
/// <param name="unsaved">Null without a continuous backup.</param>
internal sealed class EarlyTrim(ILog log, UnsavedRows? unsaved)
{
    /// <param name="firstKept">The first row that the reduced retention keeps.</param>
    /// <returns>The first row to keep; 0 for all rows.</returns>
    public async Task<long> LimitAsync(long firstKept, CancellationToken cancellationToken)
    {
        if (log.Margin is not { } margin)
            return firstKept;
        long firstUnsaved = unsaved?.First ?? long.MaxValue;
        long limit = margin.LimitTrim(firstKept, firstUnsaved);
        if (unsaved is null || limit <= firstUnsaved)
            return limit;
        await unsaved.SaveAsync(limit, cancellationToken);
        return margin.LimitTrim(firstKept, unsaved.First);
    }
}
