using Orleans.Runtime;
using Orleans.Runtime.Diagnostics;
using LoadEvent = Orleans.Runtime.Diagnostics.DeploymentLoadPublisherEvents.DeploymentLoadPublisherEvent;

namespace Coordination.Hosting.Clustering;

/// <summary>Completes when a starting silo has asked the silos that it knows for their load.</summary>
/// <remarks>Orleans asks them while it reads the membership table for the first time, and adds the silo's own row only after all
/// have responded. But <see cref="SiloAdmission"/> lets no silo respond before that row exists. So if the read ended first, the
/// start would wait for 30 s, and log errors. The read therefore waits here, and Orleans finds no other silo to ask.</remarks>
internal sealed class FirstLoadExchange : IObserver<LoadEvent>, IDisposable
{
    // The order only prevents a slow start, so a missing event must not prevent the start.
    private static readonly TimeSpan _maxWait = TimeSpan.FromSeconds(10);

    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SiloAddress _self;
    private readonly IDisposable _subscription;

    public FirstLoadExchange(ILocalSiloDetails self)
    {
        _self = self.SiloAddress;
        _subscription = DeploymentLoadPublisherEvents.AllEvents.Subscribe(this);
    }

    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        await _done.Task.WaitAsync(_maxWait, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Dispose();
    }

    public void Dispose()
    {
        _done.TrySetResult();
        _subscription.Dispose();
    }

    // Orleans publishes the silo's own load directly after it has asked the others. A process can have several silos.
    void IObserver<LoadEvent>.OnNext(LoadEvent value)
    {
        if (value is DeploymentLoadPublisherEvents.Published published && published.SiloAddress.Equals(_self))
            _done.TrySetResult();
    }

    void IObserver<LoadEvent>.OnError(Exception error)
    {
    }

    void IObserver<LoadEvent>.OnCompleted()
    {
    }
}
