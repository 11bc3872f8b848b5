using Coordination.Engine.Security;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server.Memory;
using Orleans.Runtime;

namespace Coordination.Grains.Subscriptions;

/// <summary>Sends the events of one subscription in order, each after the observer has processed the previous one.</summary>
/// <remarks>Events that find no room, or may not have arrived, are replaced by one of the type None. Used in turns of its grain
/// only.</remarks>
internal sealed class Subscription(SubscriptionHost host, string path, IZnodeObserver observer, Subscriber subscriber, long start)
    : IMemoryHolder
{
    private const int MaxWaitingBytes = 8 << 20;
    private const int BytesPerEvent = 96;

    private static readonly TimeSpan s_firstDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_graceAfterChange = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_maxDelay = TimeSpan.FromSeconds(30);

    private readonly TaskScheduler _scheduler = TaskScheduler.Current;
    private Queue<ZnodeEvent> _waiting = new();
    private MemoryAccount? _memory;
    private long _bytes;
    private long _lastZxid = start;
    private bool _isSending;
    private bool _hasEnded;

    /// <summary>The zxid after which it starts.</summary>
    public long Start { get; } = start;

    public Subscriber Subscriber { get; set; } = subscriber;

    /// <summary>The length of the stored <see cref="Subscriber"/>.</summary>
    public int StoredLength { get; set; }

    public long RenewedAt { get; set; }

    /// <summary>Sends an event, unless it is older than the subscription, or the observer may not read the znode.</summary>
    /// <param name="znodeEvent">The event.</param>
    /// <param name="acl">The ACL that the znode had at the time of the event.</param>
    public void Send(ZnodeEvent znodeEvent, Acl[] acl)
    {
        if (znodeEvent.Zxid <= Start || !AccessRules.Allows(acl, Permissions.Read, Subscriber.Identities))
            return;
        _lastZxid = znodeEvent.Zxid;
        if (_bytes > MaxWaitingBytes)
            ReportGap();
        else
            Enqueue(znodeEvent);
    }

    /// <summary>Tells the observer that events may be missing. That includes all that wait.</summary>
    public void ReportGap()
    {
        Clear();
        if (!_hasEnded)
            Enqueue(new ZnodeEvent(WatchEventType.None, path, _lastZxid));
    }

    public void End()
    {
        _hasEnded = true;
        Clear();
    }

    long IMemoryHolder.MeasureBacklog() => 0;

    void IMemoryHolder.Disconnect(DisconnectCause cause, long bytes) =>
        Task.Factory.StartNew(ReportGap, CancellationToken.None, TaskCreationOptions.None, _scheduler);

    private static long SizeOf(ZnodeEvent znodeEvent) => BytesPerEvent + (2L * znodeEvent.Path.Length);

    private void Enqueue(ZnodeEvent znodeEvent)
    {
        _waiting.Enqueue(znodeEvent);
        _memory ??= new MemoryAccount(host.Memory, Principal.Of([.. Subscriber.Identities, .. Subscriber.Peer]), this);
        _memory.Update(_bytes += SizeOf(znodeEvent));
        if (!_isSending)
            _ = SendAllAsync();
    }

    private void Clear()
    {
        _memory?.Dispose();
        (_waiting, _memory, _bytes) = (new Queue<ZnodeEvent>(), null, 0);
    }

    private async Task SendAllAsync()
    {
        _isSending = true;
        var delay = s_firstDelay;
        while (_waiting.TryDequeue(out var next))
        {
            _memory!.Update(_bytes -= SizeOf(next));
            if (await TrySendAsync(next))
            {
                delay = s_firstDelay;
                continue;
            }
            await Task.Delay(delay, host.Time);
            delay = TimeSpan.FromTicks(Math.Min(2 * delay.Ticks, s_maxDelay.Ticks));
            ReportGap();
        }
        // The budget keeps each open account, and a grain can leave without ending its subscriptions.
        Clear();
        _isSending = false;
    }

    // Returns false if the event may not have arrived.
    private async Task<bool> TrySendAsync(ZnodeEvent znodeEvent)
    {
        long began = host.Time.GetTimestamp();
        try
        {
            var call = Hedging.Observe(observer.ZnodeChangedAsync(znodeEvent));
            await call.WaitAsync(host.Changes.Next)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            // The call may have been lost with the client's gateway. Orleans would notice that only after its timeout.
            if (!call.IsCompleted && await Task.WhenAny(call, Task.Delay(s_graceAfterChange, host.Time)) != call)
                return false;
            await call;
            return true;
        }
        catch (Exception failure)
        {
            // Any other exception is that of the observer, which can also be a timeout of its own.
            return failure is not OrleansException && host.Time.GetElapsedTime(began) < host.ResponseTimeout / 2;
        }
    }
}
