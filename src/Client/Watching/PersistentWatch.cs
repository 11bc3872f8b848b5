using Coordination.Client.Connecting;
using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Client.Watching;

/// <summary>A persistent watch, which exists until it is disposed.</summary>
internal sealed class PersistentWatch(
    RequestQueue requests, WatchTable watches, string chroot, string path, WatchKind kind, Action<WatchEvent> watcher)
    : IAsyncDisposable
{
    /// <summary>The caller's watcher.</summary>
    internal Action<WatchEvent> Watcher => watcher;

    /// <summary>The watcher in the table. A caller can watch a path twice with the same delegate, and dispose each watch
    /// separately.</summary>
    internal void Notify(WatchEvent watchEvent) => watcher(watchEvent);

    /// <summary>Removes the watcher, and the server's watch if no other watcher needs it.</summary>
    /// <remarks>The request removes all watches of the path, since servers before 3.9 ignore its type. If it cannot be sent
    /// immediately, the server's watch remains until the connection is closed, and its events are ignored.</remarks>
    public ValueTask DisposeAsync()
    {
        string serverPath = ChrootPath.ToServer(chroot, path);
        watches.Remove(kind, serverPath, Notify);
        requests.SendIfConnected(
            new RemoveWatchesRequest(chroot, path, WatcherType.Any), () => watches.IsUnwatched(serverPath));
        return ValueTask.CompletedTask;
    }
}
