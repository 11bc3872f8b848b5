using System.Text;
using Coordination.Engine.Watches;
using Orleans.Runtime;

namespace Coordination.Grains.Subscriptions;

/// <summary>The subscriptions of a znode, and the watches that serve them.</summary>
/// <remarks>Used in turns of its grain only. A record of the subscribers lets the next activation continue.</remarks>
internal sealed class ZnodeSubscriptions
{
    private static readonly TimeSpan s_maxWaitForStorage = TimeSpan.FromSeconds(3);

    private readonly SubscriptionHost _host;
    private readonly string _path;
    private readonly int _pathLength;
    private readonly SubscriberRecord? _record;
    private readonly TaskScheduler _scheduler = TaskScheduler.Current;
    private readonly Dictionary<(GrainId Observer, bool IsRecursive), Subscription> _all = [];
    // The plain watch and the recursive one, with the number of their subscriptions.
    private readonly (ZnodeWatcher? Watcher, int Users)[] _watches = new (ZnodeWatcher?, int)[2];
    // Observers that have unsubscribed before the record could be read.
    private readonly HashSet<GrainId> _withdrawn = [];
    private int _storedLength;
    private bool _isClosed;

    public ZnodeSubscriptions(SubscriptionHost host, string path)
    {
        (_host, _path, _pathLength) = (host, path, Encoding.UTF8.GetByteCount(path));
        _record = host.Records is null ? null : new SubscriberRecord(host, path, RestoreAsync, Encode);
    }

    /// <summary>Whether the grain may leave: it has no subscriptions, and its record says so.</summary>
    public bool IsEmpty => _all.Count == 0 && _record is not { IsCurrent: false };

    /// <summary>Whether there are neither subscriptions, nor stored ones as far as this silo knows.</summary>
    public bool SeemsEmpty => _all.Count == 0 && _host.Index?.Contains(_path) != true;

    /// <summary>Adds or renews a subscription.</summary>
    /// <returns>The zxid after which it starts.</returns>
    /// <exception cref="ZnodeException">The session has ended, or no more subscriptions can be stored.</exception>
    public async Task<long> SubscribeAsync(IZnodeObserver observer, Subscriber subscriber, long seen)
    {
        long began = _host.Time.GetTimestamp();
        await SaveAsync();
        var remaining = s_maxWaitForStorage - _host.Time.GetElapsedTime(began);
        var subscription = await _host.Reader.LookAsync(_path, seen, state => subscriber.HasEnded(state)
            ? throw new ZnodeException(ErrorCode.SessionExpired, _path, "the ticket's session has ended")
            : Add(observer, subscriber, isRestored: false));
        subscription.Resume();
        await SaveAsync(remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero);
        if (_record is not { IsIndexFull: true })
            return subscription.Start;
        Remove(subscription);
        throw new ZnodeException(ErrorCode.LimitExceeded, _path, "too many paths have subscribers, or this one is too long");
    }

    public async Task UnsubscribeAsync(GrainId observer)
    {
        if (_record is { IsRead: false } && _withdrawn.Count < SealedRecords.MaxLength / 128)
            _withdrawn.Add(observer);
        foreach (bool isRecursive in (bool[])[false, true])
        {
            if (_all.TryGetValue((observer, isRecursive), out var subscription))
                Remove(subscription);
        }
        await SaveAsync();
    }

    /// <summary>Removes the subscriptions that were not renewed, and ends those whose session or password has ended.</summary>
    public void Sweep()
    {
        RemoveEnded();
        _ = _record?.SaveAsync();
    }

    /// <summary>Reads the record if that has not happened, and writes what has changed.</summary>
    /// <remarks>Subscriptions also work while the storage is unavailable. The record is then written later.</remarks>
    public async Task SaveAsync(TimeSpan? timeout = null) => await (_record?.SaveAsync() ?? Task.CompletedTask)
        .WaitAsync(timeout ?? s_maxWaitForStorage, _host.Time)
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    /// <summary>Ends the watches, and leaves the record to the next activation.</summary>
    public void Close()
    {
        if (!IsEmpty)
            _host.Abandoned.Note();
        _isClosed = true;
        _record?.Close();
        foreach (var subscription in _all.Values.ToList())
            Remove(subscription);
    }

    // The caller holds the replica's lock. A renewal keeps its start, because events since then may still be waiting.
    private Subscription Add(IZnodeObserver observer, Subscriber subscriber, bool isRestored)
    {
        var key = (subscriber.Observer, subscriber.IsRecursive);
        byte[] encoded = subscriber.Encode();
        var subscription = _all.GetValueOrDefault(key);
        int length = _storedLength + encoded.Length - (subscription?.StoredLength ?? 0);
        if (length > SealedRecords.MaxLength)
            throw new ZnodeException(ErrorCode.LimitExceeded, _path, $"the znode has {_all.Count} subscriptions already");
        if (subscription is null && !_host.Shares.TryAdd(subscriber.Observer, _pathLength, isRestored))
            throw new ZnodeException(ErrorCode.LimitExceeded, _path, "this client has too many subscriptions");
        if (subscription is null || !subscription.Subscriber.Encode().AsSpan().SequenceEqual(encoded))
            _record?.Change();
        if (subscription is null)
        {
            _all.Add(key, subscription = new Subscription(_host, _path, observer, subscriber, _host.Replica.State.LastZxid));
            Watch(subscriber.IsRecursive);
        }
        (subscription.Subscriber, subscription.StoredLength, _storedLength) = (subscriber, encoded.Length, length);
        subscription.RenewedAt = _host.Time.GetTimestamp();
        return subscription;
    }

    private void Watch(bool isRecursive)
    {
        ref var watch = ref _watches[isRecursive ? 1 : 0];
        if (watch.Users++ > 0)
            return;
        // Called on the thread that applies the log. Observers are notified in a turn of the grain.
        watch.Watcher = new ZnodeWatcher(_host.Replica, watcher => Task.Factory.StartNew(
            () => Publish(isRecursive, watcher), CancellationToken.None, TaskCreationOptions.None, _scheduler));
        _host.Replica.State.Watches.Add(
            isRecursive ? WatchKind.Recursive : WatchKind.Persistent, Encoding.UTF8.GetBytes(_path), watch.Watcher);
    }

    private void Remove(Subscription subscription)
    {
        var subscriber = subscription.Subscriber;
        if (!_all.Remove((subscriber.Observer, subscriber.IsRecursive), out var removed))
            return;
        removed.End();
        _host.Shares.Remove(subscriber.Observer, _pathLength);
        _storedLength -= removed.StoredLength;
        _record?.Change();
        ref var watch = ref _watches[subscriber.IsRecursive ? 1 : 0];
        if (--watch.Users == 0)
            watch.Watcher!.End();
    }

    // A session usually ends because its client is unreachable. So its subscription stays, and stays stored, until the observer has
    // received the report of that end, or until the renewal is overdue.
    private void RemoveEnded()
    {
        List<Subscription> ended;
        long zxid;
        using (_host.Replica.Lock.EnterRead())
        {
            ended = [.. _all.Values.Where(one => HasLostAccess(one.Subscriber) || IsOverdue(one))];
            zxid = _host.Replica.State.LastZxid;
        }
        foreach (var subscription in ended)
        {
            if (subscription.HasReportedEnd || IsOverdue(subscription))
                Remove(subscription);
            else if (!subscription.IsSuspended)
                subscription.Suspend(zxid);
        }
    }

    private bool HasLostAccess(Subscriber subscriber) =>
        subscriber.HasEnded(_host.Replica.State) || _host.Verifier.IsPasswordRemoved(subscriber.Identities);

    private bool IsOverdue(Subscription subscription) =>
        _host.Time.GetElapsedTime(subscription.RenewedAt) > _host.Options.SubscriptionDuration;

    private void Publish(bool isRecursive, ZnodeWatcher watcher)
    {
        // The events are taken first. So none of them follows the end of a session that is still open afterwards.
        var (events, lostThrough) = watcher.Take();
        RemoveEnded();
        var subscriptions = _all.Values.Where(one => one.Subscriber.IsRecursive == isRecursive).ToList();
        while (events?.Take() is { } shared)
        {
            foreach (var subscription in subscriptions)
                subscription.Send(shared);
        }
        if (lostThrough is { } zxid)
            subscriptions.ForEach(subscription => subscription.ReportGap(zxid));
    }

    // The events that the last activation sent are unknown, so each subscriber is told. A subscriber that is here already has
    // subscribed again while the record could not be read. The ACL is checked at each event, with the stored identities.
    private async Task RestoreAsync(byte[] record)
    {
        // A silo that is behind would take a new session for one that has ended.
        long last = await _host.Reader.ReadLastZxidAsync(_path);
        var stored = Subscriber.Decode(record);
        var restored = await _host.Reader.LookAsync(_path, last, _ => stored
            .Where(one => !_isClosed && !_withdrawn.Contains(one.Observer)
                && _host.Verifier.IsAuthenticated(one.Identities) && _storedLength + one.Encode().Length <= SealedRecords.MaxLength)
            .Select(one => _all.GetValueOrDefault((one.Observer, one.IsRecursive))
                ?? Add(_host.Grains.GetGrain<IZnodeObserver>(one.Observer), one, isRestored: true))
            .ToList());
        _withdrawn.Clear();
        RemoveEnded();
        restored.ForEach(static subscription => subscription.ReportGap());
    }

    private byte[] Encode() => [.. _all.Values.SelectMany(static subscription => subscription.Subscriber.Encode())];
}
