using System.Runtime.CompilerServices;
using Coordination.Ensemble.Disk;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Rows;
using Coordination.Storage;
using Coordination.Storage.Margins;
using Coordination.Storage.Segments;

namespace Coordination.Ensemble.Store;

/// <summary>The rows of a member's log that are committed. The last ones may be only in its memory.</summary>
/// <remarks>Appending and taking turns block the calling thread. Silos do both only until they can forward.</remarks>
internal sealed class ReplicatedLog(MemberGate gate, MemberFolder folder, FolderFiles files, TimeSpan electionTimeout)
    : ILog, IAppendLock, ILeaderLink
{
    private const int MaxRows = 256;
    private const int MaxBytes = 16 << 20;

    private static readonly StoreRules _rules = new();

    public Guid Incarnation => Local.Incarnation;

    public bool IsShared => true;

    public bool IsCutOff => gate.Read(static member => member.HasLostMajority);

    /// <remarks>A proposal is one row, because Raft can commit a part of several.</remarks>
    public int FullAppendLength => 0;

    public IAppendLock AppendLock => this;

    public ILeaderLink LeaderLink => this;

    public DiskMargin Margin => files.Folder.Margin;

    public TimeSpan RequestTimeout =>
        TimeSpan.FromSeconds(5 * Math.Max(1, electionTimeout.TotalSeconds)) + (2 * gate.DiskAllowance);

    private SegmentLog Local => files.Folder.SegmentLog;

    public async ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken)
    {
        var tail = await Call(static member => member.ReadTailAsync()).WaitAsync(cancellationToken);
        files.ThrowIfClosed();
        return tail;
    }

    public IAsyncEnumerable<LogRow> ReadAsync(LogTail after, CancellationToken cancellationToken) =>
        ReadAsync(after, lendsBodies: false, cancellationToken);

    public IAsyncEnumerable<LogRow> ScanAsync(LogTail after, CancellationToken cancellationToken) =>
        ReadAsync(after, lendsBodies: true, cancellationToken);

    public ValueTask<long> ReadFirstPositionAsync(CancellationToken cancellationToken)
    {
        using (files.Use())
            return Local.ReadFirstPositionAsync(cancellationToken);
    }

    public ValueTask<LogTail?> ReadTailAtAsync(long position, CancellationToken cancellationToken)
    {
        var (isDurable, unflushed) = Call(member => position <= member.DurableCommitIndex
            ? (true, null)
            : (false, position <= member.CommitIndex ? member.Log.FindTail(position) : null));
        using (files.Use())
            return isDurable ? Local.ReadTailAtAsync(position, cancellationToken) : new(unflushed);
    }

    public ValueTask<long> FindFirstOfLastAsync(long bytes, CancellationToken cancellationToken)
    {
        using (files.Use())
            return Local.FindFirstOfLastAsync(bytes, cancellationToken);
    }

    public ValueTask<bool> TrimAsync(long firstKept, CancellationToken cancellationToken)
    {
        using var usage = files.Use();
        firstKept = Math.Min(firstKept, folder.Retained.FindFirst(Margin));
        return Local.TrimAsync(_rules.FindFirstKept(firstKept, folder.Commit), cancellationToken);
    }

    public ValueTask<bool> AppendAsync(IReadOnlyList<LogRow> rows, LogTail expected)
    {
        LogAppends.Check(rows, expected);
        var row = rows.Single();
        // The caller reuses the body, but other members may need the row later.
        var entry = new RowEntry(row with { Body = LogRow.CopyBody(row.Body.Span) });
        gate.Notices.Appending(row);
        return new(Call(member => member.AppendAsync(entry, expected)).GetAwaiter().GetResult());
    }

    public ValueTask<LogRange> ReadNextAsync(LogTail after)
    {
        var range = ReadCommitted(after);
        if (range.Rows.Count > 0)
            return new(range);
        // Only the leader and a majority can confirm that there are no more rows.
        Call(static member => member.ReadTailAsync()).GetAwaiter().GetResult();
        return new(ReadCommitted(after));
    }

    public ValueTask<AppendLockGrant> TakeAsync(LogTail after)
    {
        bool isAcquired = Call(static member => member.TakeTurnAsync()).GetAwaiter().GetResult();
        return new(new AppendLockGrant(isAcquired, ReadCommitted(after)));
    }

    public ValueTask ReleaseAsync()
    {
        gate.Post(static member => member.ReleaseTurn());
        return ValueTask.CompletedTask;
    }

    public void Attach(Action wake)
    {
        gate.WakeSilo = wake;
        gate.Post(static member => member.AttachSilo());
    }

    public void Detach() => gate.Post(static member => member.DetachSilo());

    public PollResult Poll(LogTail applied)
    {
        var news = Call(member => member.Poll(applied));
        return news.Committed.ReachesTail ? news : news with { Committed = ReadCommitted(applied) };
    }

    public void Forward(long term, byte[] requests) => gate.Post(member => member.Forward(term, requests));

    public Dictionary<Guid, long> ReadNextNumbers() => Call(static member => member.ReadNextNumbers());

    public bool IsRowDue() => Call(static member => member.IsRowDue());

    public bool TryAppend(LogRow row, LogTail previous) => Call(member => member.TryAppend(row, previous));

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    // The committed rows after a prefix that the disk lacks. Null if the log lacks the prefix, or while the checkpoint of the
    // leader is being installed. That fails only the reader, but an exception inside the gate would stop the member.
    private static IReadOnlyList<LogRow>? TryReadUnflushed(Member member, LogTail after)
    {
        if (after.Position <= member.DurableCommitIndex && member.CommitIndex <= member.DurableCommitIndex)
            return [];
        var previous = after.Position > member.DurableCommitIndex ? after : member.Log.FindTail(member.DurableCommitIndex);
        return previous?.Position <= member.CommitIndex ? member.Log.TryReadRecent(previous.Value, member.CommitIndex) : null;
    }

    private async IAsyncEnumerable<LogRow> ReadAsync(
        LogTail after, bool lendsBodies, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var usage = files.Use();
        var (durable, unflushed) = Call(member => (member.DurableCommitIndex, TryReadUnflushed(member, after)));
        if (unflushed is null)
            throw new LogHistoryChangedException($"row {after.Position} is not part of this server's log");
        var flushed = after.Position > durable ? [] : Local.Read(after, durable, cancellationToken, lendsBodies);
        foreach (var row in flushed.Concat(unflushed))
        {
            files.ThrowIfClosed();
            yield return row;
        }
    }

    private LogRange ReadCommitted(LogTail after)
    {
        var (last, recent) = Call(each => (each.DurableCommitIndex, each.Log.TryReadRecent(after, each.CommitIndex)));
        if (recent is not null)
            return new LogRange(recent, ReachesTail: true);
        using (files.Use())
        {
            long left = MaxBytes;
            var rows = Local.Read(after, Math.Min(last, after.Position + MaxRows), CancellationToken.None)
                .TakeWhile((row, i) => (left -= row.Body.Length) >= 0 || i == 0).ToList();
            // More rows follow in memory. None can be read while a checkpoint is being installed.
            return new LogRange(rows, ReachesTail: rows.Count == 0);
        }
    }

    private T Call<T>(Func<Member, T> call)
    {
        files.ThrowIfClosed();
        return gate.Call(call);
    }
}
