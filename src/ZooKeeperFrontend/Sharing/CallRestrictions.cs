using Coordination.Engine.Requests;
using Coordination.Grains;
using Coordination.Grains.GatewayPort;
using Coordination.Server.Fairness;
using ErrorCode = Coordination.Protocol.ErrorCode;

namespace Coordination.ZooKeeperFrontend.Sharing;

/// <inheritdoc cref="ICallRestrictions"/>
internal sealed class CallRestrictions(SharedCapacity capacity) : ICallRestrictions
{
    // A call waits in the silo's memory, and not in its client's socket.
    private const int MaxWaiting = 256;

    private static readonly TimeSpan s_maxDelay = TimeSpan.FromSeconds(2);

    public void ThrowIfBlocked(Caller caller, string path) => FindLimit(caller, path);

    public async ValueTask AdmitAsync(Caller caller, string path)
    {
        if (FindLimit(caller, path) is not { Pacer: { } pacer } limit)
            return;
        var maxDelay = TimeSpan.FromSeconds(Math.Min(s_maxDelay.TotalSeconds, (double)MaxWaiting / pacer.PerSecond));
        var delay = pacer.TryTake(maxDelay);
        if (delay == TimeSpan.Zero)
            return;
        capacity.Slowed.Note(limit.Client, caller.SessionId, SlowReason.Limit, delay ?? maxDelay);
        if (delay is null)
        {
            throw new ZnodeException(
                ErrorCode.ThrottledOperation, path,
                $"an operator has limited {limit.Client} to {pacer.PerSecond} requests per second");
        }
        await Task.Delay(delay.Value, capacity.Time);
    }

    private ClientRestriction? FindLimit(Caller caller, string path)
    {
        var restriction = capacity.Restrictions.Find(caller.SharingIdentities);
        if (restriction is not { Pacer: null })
            return restriction;
        capacity.Slowed.Note(restriction.Client, caller.SessionId, SlowReason.Block, TimeSpan.Zero);
        throw new ZnodeException(ErrorCode.NoAuth, path, $"an operator has blocked {restriction.Client}");
    }
}
