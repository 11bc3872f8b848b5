using System.Runtime.CompilerServices;

namespace Coordination.Client.Recipes;

/// <summary>Decides when a cache without a stream reads its znodes again. A watch reports neither a new ACL, nor a znode that the
/// client may not read.</summary>
/// <remarks>All caches of a client share one rate, so that many or large caches do not load the server.</remarks>
internal sealed class CacheCheck(ICoordinationClient client) : IDisposable
{
    private const double ReadsPerSecond = 20;
    // A longer value counts as several reads.
    private const int BytesPerRead = 4096;

    private static readonly TimeSpan s_minPeriod = TimeSpan.FromSeconds(10);
    // The period shrinks when other caches are disposed.
    private static readonly TimeSpan s_maxSleep = TimeSpan.FromMinutes(1);
    private static readonly ConditionalWeakTable<ICoordinationClient, StrongBox<long>> s_readsOfClients = [];

    private readonly StrongBox<long> _readsOfClient = s_readsOfClients.GetValue(client, static _ => new());
    private long _reads;
    private long _readAt;

    private TimeSpan Remaining
    {
        get
        {
            double seconds = Math.Max(s_minPeriod.TotalSeconds, Volatile.Read(ref _readsOfClient.Value) / ReadsPerSecond);
            return TimeSpan.FromSeconds(seconds) - client.TimeProvider.GetElapsedTime(_readAt);
        }
    }

    /// <summary>Called when all znodes were read.</summary>
    internal void OnRead(CacheSnapshot snapshot)
    {
        _readAt = client.TimeProvider.GetTimestamp();
        SetReads(Math.Max(1, snapshot.Entries.Values.Sum(static entry => 1L + ((entry.Znode?.Data.Length ?? 0) / BytesPerRead))));
    }

    /// <summary>Waits for a task, or until a check is due.</summary>
    /// <returns>Whether a check is due.</returns>
    internal async Task<bool> WaitAsync(Task woken, CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var remaining = Remaining;
            // Timers count whole milliseconds.
            bool isDue = remaining.TotalMilliseconds < 1;
            if (isDue || woken.IsCompleted)
                return isDue;
            await woken.WaitAsync(remaining < s_maxSleep ? remaining : s_maxSleep, client.TimeProvider, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose() => SetReads(0);

    private void SetReads(long reads)
    {
        Interlocked.Add(ref _readsOfClient.Value, reads - _reads);
        _reads = reads;
    }
}
