namespace Coordination.Storage;

/// <summary>Lets a silo wait in a shared database for the append of another silo.</summary>
internal interface ICommitWait
{
    /// <summary>Whether a wait shows a commit sooner than the appender could. That is not so if the silo must confirm the commit
    /// with one of its own.</summary>
    bool IsFasterThanWriter => true;

    /// <summary>Waits for the append that begins at a position, if that runs now, and then reads what is committed.</summary>
    /// <param name="first">The position of the append's first row.</param>
    /// <param name="through">The highest position of interest.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The last committed row up to <paramref name="through"/>; the default if the log has none. A row that a
    /// synchronous standby may lack is not committed.</returns>
    /// <exception cref="LogUnavailableException">The database cannot be reached, or the append has taken too long.</exception>
    Task<LogTail> WaitForCommitAsync(long first, long through, CancellationToken cancellationToken);
}
