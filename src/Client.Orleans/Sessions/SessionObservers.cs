using System.Runtime.CompilerServices;
using Coordination.Client.ChangeStreams;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Client.Sessions;

/// <summary>The observers of a session. Each has a merger and a loop of its own, so that a slow one delays no other.</summary>
internal sealed partial class SessionObservers(CoordinationClient client) : IDisposable
{
    private readonly ILogger _logger = (client.LoggerFactory ?? NullLoggerFactory.Instance).CreateLogger<OrleansSession>();
    private readonly Dictionary<IZnodeObserver, Feed> _feeds = new(EqualityComparer<IZnodeObserver>.Create(
        static (one, other) => one is GrainReference ? one.Equals(other) : ReferenceEquals(one, other),
        static one => one is GrainReference ? one.GetHashCode() : RuntimeHelpers.GetHashCode(one)));

    internal async Task<long> SubscribeAsync(
        IZnodeObserver observer, string path, bool isRecursive, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(observer);
        observer = TargetOf(observer);
        ChangeMerger.Source? source;
        lock (_feeds)
        {
            if (!_feeds.TryGetValue(observer, out var feed))
            {
                _feeds.Add(observer, feed = new Feed(new ChangeMerger(client.Changes, client.TimeProvider)));
                // The observer must not run in the caller's activity or request context.
                using (ExecutionContext.SuppressFlow())
                    _ = Task.Run(() => DeliverAsync(observer, feed), CancellationToken.None);
            }
            if (!feed.Sources.TryGetValue((path, isRecursive), out source))
            {
                source = feed.Merger.Add(path, ICoordinationClient.FromNow, ChangeScope.Tree, isAwaited: true, tag: isRecursive);
                feed.Sources.Add((path, isRecursive), source);
            }
        }
        try
        {
            return await source.Start.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            Remove(observer, path, isRecursive);
            if (failure is CoordinationException rejection)
                throw TypedCalls.Translate(rejection);
            throw;
        }
    }

    internal void Unsubscribe(IZnodeObserver observer, string path)
    {
        observer = TargetOf(observer);
        Remove(observer, path, isRecursive: false);
        Remove(observer, path, isRecursive: true);
    }

    public void Dispose()
    {
        lock (_feeds)
        {
            foreach (var feed in _feeds.Values)
                feed.Merger.Dispose();
            _feeds.Clear();
        }
    }

    // A direct call of a grain's object would run beside its other calls, and after its deactivation.
    private static IZnodeObserver TargetOf(IZnodeObserver observer) =>
        observer is IGrainBase ? observer.AsReference<IZnodeObserver>() : observer;

    private static ZnodeEvent? EventOf(ChangeMerger.Source source, ZnodeChange change)
    {
        var type = change.Kind switch
        {
            ZnodeChangeKind.Created => WatchEventType.NodeCreated,
            ZnodeChangeKind.Deleted => WatchEventType.NodeDeleted,
            ZnodeChangeKind.DataSet => WatchEventType.NodeDataChanged,
            _ => WatchEventType.None,
        };
        if (change.Kind == ZnodeChangeKind.AclSet)
            return null;
        if (source.Tag is true || change.Path == source.Path)
            return new ZnodeEvent(type, change.Path, change.Zxid);
        bool isChild = Math.Max(1, change.Path.LastIndexOf('/')) == source.Path.Length;
        return isChild && type != WatchEventType.NodeDataChanged
            ? new ZnodeEvent(WatchEventType.NodeChildrenChanged, source.Path, change.Zxid)
            : null;
    }

    private void Remove(IZnodeObserver observer, string path, bool isRecursive)
    {
        lock (_feeds)
        {
            if (!_feeds.TryGetValue(observer, out var feed) || !feed.Sources.Remove((path, isRecursive), out var source))
                return;
            feed.Merger.Remove(source);
            if (feed.Sources.Count == 0 && _feeds.Remove(observer))
                feed.Merger.Dispose();
        }
    }

    private async Task DeliverAsync(IZnodeObserver observer, Feed feed)
    {
        try
        {
            while (true)
            {
                var changes = await feed.Merger.TakeAsync(CancellationToken.None).ConfigureAwait(false);
                foreach (var znodeEvent in ChangeMerger.Join(changes, EventOf, static one => one))
                    await NotifyAsync(observer, znodeEvent).ConfigureAwait(false);
            }
        }
        catch (ObjectDisposedException)
        {
            // The session is disposed, or the last subscription has ended.
        }
        catch (Exception failure)
        {
            LogEnded(_logger, failure);
            string[] paths;
            lock (_feeds)
                paths = [.. feed.Sources.Keys.Select(static key => key.Path).Distinct()];
            // An observer that reads or subscribes again receives the cause.
            Array.ForEach(paths, path => Unsubscribe(observer, path));
            foreach (string path in paths)
                await NotifyAsync(observer, new ZnodeEvent(WatchEventType.None, path, client.LastZxidSeen)).ConfigureAwait(false);
        }
    }

    private async Task NotifyAsync(IZnodeObserver observer, ZnodeEvent znodeEvent)
    {
        try
        {
            await observer.ZnodeChangedAsync(znodeEvent).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            LogObserverFailed(_logger, failure);
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "An observer has thrown an exception; its subscriptions continue")]
    private static partial void LogObserverFailed(ILogger logger, Exception e);

    [LoggerMessage(Level = LogLevel.Error, Message = "The subscriptions of an observer have ended")]
    private static partial void LogEnded(ILogger logger, Exception e);

    private sealed record Feed(ChangeMerger Merger)
    {
        internal Dictionary<(string Path, bool IsRecursive), ChangeMerger.Source> Sources { get; } = [];
    }
}
