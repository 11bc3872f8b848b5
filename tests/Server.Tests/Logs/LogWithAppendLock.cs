using Coordination.Storage;

namespace Coordination.Server.Tests.Logs;

/// <summary>One writer's view of a shared log with an append lock.</summary>
/// <param name="shared">The log.</param>
/// <param name="appendLock">The lock that all writers share.</param>
internal sealed class LogWithAppendLock(ILog shared, SemaphoreSlim appendLock) : ILog, IAppendLock
{
    private bool _hasLock;
    private bool _wasDenied;

    public Guid Incarnation => shared.Incarnation;

    public bool IsShared => true;

    public IAppendLock AppendLock => this;

    /// <summary>Whether this writer always times out when it waits for the lock.</summary>
    public bool NeverGrants { get; set; }

    /// <summary>The number of attempted appends.</summary>
    public int Appends { get; private set; }

    /// <summary>The number of appends that failed because of another writer.</summary>
    public int Conflicts { get; private set; }

    /// <summary>How often this writer got the lock.</summary>
    public int Grants { get; private set; }

    /// <summary>How often this writer read the rows of others.</summary>
    public int Reads { get; private set; }

    public async ValueTask<bool> AppendAsync(IReadOnlyList<LogRow> rows, LogTail expected)
    {
        Appends++;
        bool hasLock = _hasLock || appendLock.Wait(0);
        bool isAppended = (hasLock || _wasDenied) && await shared.AppendAsync(rows, expected);
        if (!isAppended)
            Conflicts++;
        _hasLock = false;
        if (hasLock)
            appendLock.Release();
        return isAppended;
    }

    public async ValueTask<LogRange> ReadNextAsync(LogTail after)
    {
        Reads++;
        var rows = new List<LogRow>();
        await foreach (var row in shared.ReadAsync(after, CancellationToken.None))
            rows.Add(row);
        return new LogRange(rows, ReachesTail: true);
    }

    public async ValueTask<AppendLockGrant> TakeAsync(LogTail after)
    {
        Assert.False(_hasLock);
        _hasLock = !NeverGrants;
        _wasDenied = NeverGrants;
        if (_hasLock)
        {
            await appendLock.WaitAsync();
            Grants++;
        }
        return new AppendLockGrant(_hasLock, await ReadNextAsync(after));
    }

    public ValueTask ReleaseAsync()
    {
        Assert.True(_hasLock);
        _hasLock = false;
        appendLock.Release();
        return ValueTask.CompletedTask;
    }

    public ValueTask<long> ReadFirstPositionAsync(CancellationToken cancellationToken) =>
        shared.ReadFirstPositionAsync(cancellationToken);

    public ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken) => shared.ReadTailAsync(cancellationToken);

    public ValueTask<LogTail?> ReadTailAtAsync(long position, CancellationToken cancellationToken) =>
        shared.ReadTailAtAsync(position, cancellationToken);

    public IAsyncEnumerable<LogRow> ReadAsync(LogTail after, CancellationToken cancellationToken) =>
        shared.ReadAsync(after, cancellationToken);

    public ValueTask<long> FindFirstOfLastAsync(long bytes, CancellationToken cancellationToken) =>
        shared.FindFirstOfLastAsync(bytes, cancellationToken);

    public ValueTask<bool> TrimAsync(long firstKept, CancellationToken cancellationToken) =>
        shared.TrimAsync(firstKept, cancellationToken);

    public ValueTask DisposeAsync() => shared.DisposeAsync();
}
