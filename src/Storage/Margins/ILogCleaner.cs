namespace Coordination.Storage.Margins;

/// <summary>The steps of a cleanup that a <see cref="DiskMargin"/> cannot do itself. A lack of space fails none of the
/// calls.</summary>
internal interface ILogCleaner
{
    /// <summary>Advances the checkpoint without a pause, and without waiting for an append.</summary>
    /// <returns>False if it has failed.</returns>
    Task<bool> TryAdvanceCheckpointAsync(CancellationToken cancellationToken);

    /// <summary>Trims rows that the checkpoint contains, as far as <see cref="DiskMargin.LimitTrim"/> allows.</summary>
    /// <param name="maxKept">The most bytes of history that may remain. The retention can be less.</param>
    /// <param name="cancellationToken">Checked between two transactions.</param>
    Task TrimAsync(long maxKept, CancellationToken cancellationToken);
}
