namespace Coordination.Storage;

/// <summary>Notifies the silos of a cluster of appended rows. Notices are sent after the commit and can get lost.</summary>
internal interface ILogNotices
{
    /// <summary>Whether no notice gets lost, so that a silo need not look for rows.</summary>
    bool AreComplete => false;

    /// <summary>Notifies the other silos that the log reaches a zxid. Returns at once; a later call can replace an earlier
    /// one.</summary>
    void Announce(long zxid);

    /// <summary>Waits for a notice.</summary>
    /// <param name="longest">The timeout. If notices were probably lost, as while the database cannot be reached, the call takes
    /// this time or 100 ms, whichever is shorter.</param>
    /// <param name="cancellationToken">Cancels the wait. A later call still receives the notices.</param>
    /// <returns>The highest zxid in the notices, which can be this silo's own; 0 if there were none.</returns>
    Task<long> WaitAsync(TimeSpan longest, CancellationToken cancellationToken);
}

/// <summary>For logs that are not shared.</summary>
internal sealed class NoNotices : ILogNotices
{
    public static NoNotices Instance { get; } = new();

    public void Announce(long zxid)
    {
    }

    public async Task<long> WaitAsync(TimeSpan longest, CancellationToken cancellationToken)
    {
        await Task.Delay(longest, cancellationToken);
        return 0;
    }
}
