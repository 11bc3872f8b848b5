using Coordination.Grains.Messages;
using Orleans;

namespace Coordination.Grains;

/// <summary>Wraps an observer, so that its session has seen the zxid of an event before the observer is called.</summary>
internal sealed class SeeingObserver : IZnodeObserver
{
    private readonly GrainSession _session;
    private readonly IZnodeObserver _observer;
    private readonly IGrainFactory _grains;

    public SeeingObserver(GrainSession session, IZnodeObserver observer, IGrainFactory grains)
    {
        _session = session;
        _observer = observer;
        _grains = grains;
        Reference = grains.CreateObjectReference<IZnodeObserver>(this);
    }

    // Orleans keeps the entry of a collected observer until an event arrives for it. A subscription can also end without a call,
    // by its time limit or with its session, so only the collection shows that the entry is no longer needed.
    ~SeeingObserver()
    {
        try
        {
            _grains.DeleteObjectReference<IZnodeObserver>(Reference);
        }
        catch (Exception)
        {
            // A late event has deleted the entry, or the Orleans client has ended. An exception here would end the process.
        }
    }

    /// <summary>The reference by which grains call this observer.</summary>
    public IZnodeObserver Reference { get; }

    public Task ZnodeChangedAsync(ZnodeEvent znodeEvent)
    {
        _session.Saw(znodeEvent.Zxid);
        return _observer.ZnodeChangedAsync(znodeEvent);
    }
}
