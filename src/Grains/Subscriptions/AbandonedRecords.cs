namespace Coordination.Grains.Subscriptions;

/// <summary>Whether a grain of this silo has left although it may have stored subscribers.</summary>
internal sealed class AbandonedRecords
{
    private bool _exist;

    public void Note() => Volatile.Write(ref _exist, true);

    public bool Take() => Interlocked.Exchange(ref _exist, false);
}
