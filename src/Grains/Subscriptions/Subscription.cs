using System.Text;
using Coordination.Engine.Security;
using Coordination.Engine.Watches;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server.Memory;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Coordination.Grains.Subscriptions;

/// <summary>Sends the events of one subscription in order, each after the observer has processed the previous one.</summary>
/// <remarks>Events that find no room, or may not have arrived, are replaced by one of the type None. Used in turns of its grain
/// only.</remarks>
internal sealed partial class Subscription(
    SubscriptionHost host, string path, IZnodeObserver observer, Subscriber subscriber, long start) : IMemoryHolder
{
    private static readonly TimeSpan s_firstDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_graceAfterChange = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_maxDelay = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_lateEnd = TimeSpan.FromSeconds(2);

    private readonly TaskScheduler _scheduler = TaskScheduler.Current;
    private readonly EventQueue _waiting = new();
    // The report of a gap, which precedes the waiting events.
    private ZnodeEvent? _gap;
    private MemoryAccount? _memory;
    private long _lastZxid = start;
    // Events up to this zxid are not sent: they precede the subscription, or the report of its session's end covers them.
    private long _sendsAfter = start;
    // The zxid of the last event that was withheld while the subscription was suspended; 0 for none.
    private long _withheldThrough;
    // When it was suspended; null once the observer has received the report of that.
    private long? _unreportedSince;
    private bool _isSending;
    private bool _hasEnded;

    /// <summary>The zxid after which it starts.</summary>
    public long Start { get; } = start;

    public Subscriber Subscriber { get; set; } = subscriber;

    /// <summary>The length of the stored <see cref="Subscriber"/>.</summary>
    public int StoredLength { get; set; }

    public long RenewedAt { get; set; }

    /// <summary>Whether its session has ended. It then sends only the report of that, an event of the type None.</summary>
    public bool IsSuspended { get; private set; }

    /// <summary>Whether it is suspended, and the observer has received the last event.</summary>
    public bool HasReportedEnd => IsSuspended && !_isSending;

    /// <summary>Sends an event, unless it is older than the subscription, or the observer may not read the znode.</summary>
    public void Send(SharedEvent shared)
    {
        long zxid = shared.Event.Zxid;
        if (zxid <= _sendsAfter)
            return;
        if (IsSuspended)
        {
            _withheldThrough = zxid;
            return;
        }
        if (shared.Acl is { } acl && !AccessRules.Allows(acl, Permissions.Read, Subscriber.Identities))
            return;
        _lastZxid = zxid;
        if (_waiting.IsFull)
        {
            ReportGap();
            return;
        }
        _waiting.Add(shared);
        _memory ??= new MemoryAccount(host.Memory, Principal.Of([.. Subscriber.Identities, .. Subscriber.Peer]), this);
        _memory.Update(_waiting.OwnBytes);
        host.Memory.Enforce();
        BeginSending();
    }

    /// <summary>Tells the observer that events may be missing. That includes all that wait.</summary>
    /// <param name="through">The zxid of the last missing event, if this subscription has not seen it.</param>
    public void ReportGap(long through = 0)
    {
        if (IsSuspended)
            _withheldThrough = Math.Max(_withheldThrough, through);
        else
            SendGap(through);
    }

    /// <summary>Reports the end of the session as a gap, and withholds all later events.</summary>
    /// <param name="zxid">A zxid at which the session had ended.</param>
    public void Suspend(long zxid)
    {
        IsSuspended = true;
        _sendsAfter = zxid;
        _unreportedSince = host.Time.GetTimestamp();
        SendGap(zxid);
    }

    /// <summary>Continues after a renewal with another session.</summary>
    public void Resume()
    {
        IsSuspended = false;
        _unreportedSince = null;
        if (_withheldThrough > 0)
            SendGap(_withheldThrough);
        _withheldThrough = 0;
    }

    public void End()
    {
        _hasEnded = true;
        Clear();
    }

    long IMemoryHolder.MeasureBacklog() => _waiting.Bytes;

    // The events are released at once. Otherwise the budget would disconnect further clients before the grain's next turn.
    void IMemoryHolder.Disconnect(DisconnectCause cause, long bytes)
    {
        _waiting.Drop();
        Task.Factory.StartNew(() => SendGap(through: 0), CancellationToken.None, TaskCreationOptions.None, _scheduler);
    }

    private static ZnodeEvent EventOf(WatchEvent watchEvent) =>
        new(watchEvent.Type, Encoding.UTF8.GetString(watchEvent.Path), watchEvent.Zxid);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The subscriber {Client} of {Path} does not respond; retrying until its subscriptions expire")]
    private static partial void LogUnreachable(ILogger logger, string client, string path);

    private void SendGap(long through)
    {
        Clear();
        if (_hasEnded)
            return;
        _lastZxid = Math.Max(_lastZxid, through);
        _gap = new ZnodeEvent(WatchEventType.None, path, _lastZxid);
        BeginSending();
    }

    private void BeginSending()
    {
        if (!_isSending)
            _ = SendAllAsync();
    }

    private void Clear()
    {
        _waiting.Clear();
        _gap = null;
        CloseAccount();
    }

    private void CloseAccount()
    {
        _memory?.Dispose();
        _memory = null;
    }

    private ZnodeEvent? TakeNext()
    {
        var gap = _gap;
        _gap = null;
        if (gap is not null)
            return gap;
        var shared = _waiting.Take();
        return shared is null ? null : EventOf(shared.Event);
    }

    private async Task SendAllAsync()
    {
        _isSending = true;
        var delay = s_firstDelay;
        long triedSince = host.Time.GetTimestamp();
        while (TakeNext() is { } next)
        {
            if (await TrySendAsync(next))
            {
                if (delay != s_firstDelay)
                    host.Shares.MarkReachable(Subscriber.Observer);
                delay = s_firstDelay;
                triedSince = host.Time.GetTimestamp();
                if (_unreportedSince is { } since && _gap is null)
                    await RepeatEndIfLateAsync(since);
                continue;
            }
            // A client that only changes its gateway is back sooner.
            if (host.Time.GetElapsedTime(triedSince) >= host.ResponseTimeout / 2
                && host.Shares.MarkUnreachable(Subscriber.Observer) is { } client)
            {
                LogUnreachable(host.Logger, client, path);
            }
            await Task.Delay(delay, host.Time);
            delay = TimeSpan.FromTicks(Math.Min(2 * delay.Ticks, s_maxDelay.Ticks));
            SendGap(through: 0);
        }
        // The budget keeps each open account, and a grain can leave without ending its subscriptions.
        CloseAccount();
        _isSending = false;
    }

    // A client that was paused receives the report before it has noticed the end of its session. Whatever its observer reads or
    // subscribes then fails with that session. So the report is sent a second time, when the client can have the next session.
    private async Task RepeatEndIfLateAsync(long since)
    {
        _unreportedSince = null;
        if (host.Time.GetElapsedTime(since) < s_lateEnd)
            return;
        await Task.Delay(s_lateEnd, host.Time);
        if (IsSuspended)
            SendGap(through: 0);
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
