using Coordination.Grains.Messages;
using Orleans;

namespace Coordination.Grains;

/// <summary>Receives the events of znodes.</summary>
public interface IZnodeObserver : IGrainObserver
{
    /// <summary>Called for each event. The events of a znode arrive in the order of their zxids. The client has then seen the
    /// event's zxid: see <see cref="SessionTicket.Seen"/>.</summary>
    /// <remarks>An event of the type None has the subscribed path. It means that events up to its zxid may be missing, so read the
    /// znodes again. It is also the last event of a subscription whose session has ended: subscribe again with the next session. An
    /// exception of this method does not end the subscription, and the event is not sent again.</remarks>
    Task ZnodeChangedAsync(ZnodeEvent znodeEvent);
}
