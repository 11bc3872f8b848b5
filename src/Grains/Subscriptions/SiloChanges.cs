namespace Coordination.Grains.Subscriptions;

/// <summary>Signals the changes of Orleans' membership.</summary>
internal sealed class SiloChanges
{
    private CancellationTokenSource _next = new();

    /// <summary>Cancelled at the next change.</summary>
    public CancellationToken Next => Volatile.Read(ref _next).Token;

    public void Signal() => _ = Interlocked.Exchange(ref _next, new CancellationTokenSource()).CancelAsync();
}
