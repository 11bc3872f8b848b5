using Coordination.Storage;
using Coordination.Storage.Folders;

namespace Coordination.Ensemble.Disk;

/// <summary>The open files of a member's data folder. It counts their users, so that a received checkpoint can replace
/// them.</summary>
internal sealed class FolderFiles(DataFolder folder)
{
    private readonly object _lock = new();
    private int _users;
    private volatile bool _isClosed;

    /// <summary>The folder. Its files can be read and written only during a <see cref="Use"/>.</summary>
    public DataFolder Folder => folder;

    /// <exception cref="LogHistoryChangedException">The files are replaced.</exception>
    public void ThrowIfClosed()
    {
        if (_isClosed)
            throw new LogHistoryChangedException("this server was too far behind, and has received the checkpoint of the leader");
    }

    /// <inheritdoc cref="ThrowIfClosed"/>
    public Usage Use()
    {
        lock (_lock)
        {
            ThrowIfClosed();
            _users++;
        }
        return new Usage(this);
    }

    /// <summary>Rejects new users, and waits for the others.</summary>
    /// <returns>False if some are left after the timeout.</returns>
    public bool Close(TimeSpan timeout)
    {
        lock (_lock)
        {
            _isClosed = true;
            return _users == 0 || Monitor.Wait(_lock, timeout);
        }
    }

    public readonly struct Usage(FolderFiles files) : IDisposable
    {
        public void Dispose()
        {
            lock (files._lock)
            {
                if (--files._users == 0)
                    Monitor.PulseAll(files._lock);
            }
        }
    }
}
