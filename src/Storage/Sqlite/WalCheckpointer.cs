namespace Coordination.Storage.Sqlite;

/// <summary>Copies the WAL into the database regularly, so that commits overwrite the WAL instead of extending it.</summary>
/// <remarks>SQLite overwrites a WAL only after all of it was copied, but under constant load, new commits arrive during each copy.
/// So a thread copies most of the WAL while commits continue, and the next commit copies the small remainder. Overwriting also
/// makes commits faster: if the file grows, each sync also writes metadata.</remarks>
internal sealed class WalCheckpointer : IDisposable
{
    // Large commits add megabytes during a copy. The thread then copies again, but not for ever, because the WAL grows meanwhile.
    private const int MaxRemainderPages = 256;
    private const int MaxCopies = 3;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);

    private readonly SqliteDatabase _database;
    private readonly FailureLatch _latch;
    private readonly Func<bool> _copyRemainder;
    private readonly int _limitPages;
    private readonly AutoResetEvent _due = new(false);
    private readonly Thread _thread;
    private volatile bool _stopping;
    private volatile bool _copying;
    private int _pages;
    // The thread's copies of the current WAL, and the value of _pages when the last one began.
    private int _copies;
    private int _pagesAtCopy;

    /// <param name="database">A connection for the thread.</param>
    /// <param name="latch">Receives a failure after which the file must not be used any more.</param>
    /// <param name="copyRemainder">Copies the remainder on the connection that commits. Returns whether all of it was
    /// copied.</param>
    /// <param name="limitPages">The length of the WAL from which it is copied.</param>
    public WalCheckpointer(SqliteDatabase database, FailureLatch latch, Func<bool> copyRemainder, int limitPages)
    {
        _database = database;
        _latch = latch;
        _copyRemainder = copyRemainder;
        _limitPages = limitPages;
        _thread = new Thread(Run) { IsBackground = true, Name = $"WAL of {database.Name}" };
        _thread.Start();
    }

    /// <summary>Counts the pages that a commit has written. The caller must hold the lock for commits.</summary>
    /// <exception cref="LogCorruptException">The file could not be written or synced.</exception>
    public void Committed(int pages)
    {
        _pages += pages;
        if (_copying || _pages < _limitPages)
            return;
        bool copiesAgain = _copies is > 0 and < MaxCopies && _pages - pages - _pagesAtCopy > MaxRemainderPages;
        if (_copies == 0 || copiesAgain)
        {
            _copies++;
            _pagesAtCopy = _pages;
            _copying = true;
            _due.Set();
            return;
        }
        try
        {
            TryCopyAll();
        }
        catch (LogUnavailableException)
        {
            // The commit itself has succeeded.
        }
    }

    /// <summary>Copies the WAL on this thread, unless a copy is running. The caller must hold the lock for commits.</summary>
    /// <returns>Whether the database file has all commits.</returns>
    /// <exception cref="LogUnavailableException">The disk is full.</exception>
    public bool TryCopyAll()
    {
        if (_copying)
            return false;
        _copies = 0;
        // If a long read or a full disk prevents the copy, the next attempt follows after half the limit.
        _pages = _limitPages / 2;
        try
        {
            bool isCopied = _copyRemainder();
            if (isCopied)
                _pages = 0;
            return isCopied;
        }
        catch (Exception failure) when (failure is not LogUnavailableException)
        {
            _latch.Fail(failure);
            throw;
        }
    }

    public void Dispose()
    {
        if (_stopping)
            return;
        _stopping = true;
        _due.Set();
        // The event is not disposed: a later commit can still set it.
        if (_thread.Join(StopTimeout))
            _database.Dispose();
    }

    private void Run()
    {
        while (true)
        {
            _due.WaitOne();
            if (_stopping)
                return;
            try
            {
                _database.CheckpointWal();
                // Otherwise commits would wait for the sync of all these pages, with the remainder.
                _database.Sync();
            }
            catch (LogUnavailableException)
            {
                // The disk is full. The commit that copies the remainder also fails to, and delays the next attempt.
            }
            catch (Exception failure)
            {
                _latch.Set(failure);
                return;
            }
            _copying = false;
        }
    }
}
