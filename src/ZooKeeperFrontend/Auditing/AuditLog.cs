using System.Threading.Channels;
using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Server.Writing;
using Coordination.Protocol;
using Coordination.Storage;

namespace Coordination.ZooKeeperFrontend.Auditing;

/// <summary>The audit log, with a line for each write of a client and for each ephemeral znode that is deleted with its session;
/// ZooKeeper's <c>audit.enable</c>.</summary>
/// <remarks>The replica's lock is held while lines are created, so a task writes them from a bounded queue. If the queue is full,
/// lines are lost, and a later line contains their number.</remarks>
internal sealed class AuditLog : IWriteAudit, IAsyncDisposable
{
    private const int MaxQueuedLines = 64 * 1024;
    private const int MaxQueuedChars = 32 << 20;
    private const int MaxLinesPerWrite = 1024;

    private readonly Channel<string> _queue = Channel.CreateBounded<string>(MaxQueuedLines);
    private readonly Action<IReadOnlyList<string>> _write;
    private readonly Task _writing;
    private long _lost;
    private long _queuedChars;

    /// <param name="write">Writes lines. Calls do not overlap, and may block.</param>
    public AuditLog(Action<IReadOnlyList<string>> write)
    {
        _write = write;
        Enqueue($"user={Environment.UserName}\toperation=serverStart\tresult=success");
        _writing = Task.Run(WriteAsync);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Enqueue($"user={Environment.UserName}\toperation=serverStop\tresult=invoked");
        _queue.Writer.TryComplete();
        await _writing;
    }

    /// <inheritdoc/>
    public void Take(Caller caller, WriteOperation operation, in WriteOutcome outcome)
    {
        bool isSuccess = outcome.Error == ErrorCode.Ok;
        if (operation is DeleteTreeOperation && isSuccess)
        {
            foreach (var result in outcome.Results)
                Enqueue(AuditLine.Of(caller, new DeleteOperation(result.Path.ToArray(), -1), result));
        }
        else if (operation is not MultiOperation multi)
        {
            // Operations without a result, such as opening a session, have no line.
            Enqueue(AuditLine.Of(caller, operation, isSuccess && !outcome.Results.IsEmpty ? outcome.Results[0] : null));
        }
        else if (!isSuccess)
        {
            Enqueue(AuditLine.OfRejectedMulti(caller, multi));
        }
        else
        {
            int change = 0;
            foreach (var part in multi.Operations)
            {
                if (part is not CheckOperation)
                    Enqueue(AuditLine.Of(caller, part, outcome.Results[change++]));
            }
        }
    }

    /// <summary>Logs the ephemeral znodes that a row has deleted with their sessions. As in ZooKeeper, every server logs
    /// them.</summary>
    public void Take(LogRow row)
    {
        var entries = new BatchReader(row.Body);
        while (entries.TryRead(out var entry))
        {
            if (entry.Change.Kind != EntryKind.CloseSession)
                continue;
            foreach (var deletion in entry.Change.Items)
                Enqueue(AuditLine.OfEphemeral(entry.Change.SessionId, deletion.Path.Span));
        }
    }

    /// <summary>Logs a command of an operator, with the number of sessions that it concerns.</summary>
    public void TakeCommand(Caller caller, string operation, int sessions, bool isSuccess) =>
        Enqueue(AuditLine.OfCommand(caller, operation, sessions, isSuccess));

    /// <summary>Logs a line of <see cref="AuditLine"/>.</summary>
    public void TakeLine(string line) => Enqueue(line);

    private void Enqueue(string? line)
    {
        if (line is null)
            return;
        if (Volatile.Read(ref _queuedChars) < MaxQueuedChars && _queue.Writer.TryWrite(line))
            Interlocked.Add(ref _queuedChars, line.Length);
        else
            Interlocked.Increment(ref _lost);
    }

    private async Task WriteAsync()
    {
        var lines = new List<string>(MaxLinesPerWrite);
        while (await _queue.Reader.WaitToReadAsync())
        {
            lines.Clear();
            while (lines.Count < MaxLinesPerWrite && _queue.Reader.TryRead(out string? line))
                lines.Add(line);
            Interlocked.Add(ref _queuedChars, -lines.Sum(static line => (long)line.Length));
            if (Interlocked.Exchange(ref _lost, 0) is > 0 and var lost)
                lines.Add($"operation=audit\tlost={lost}\tresult=failure");
            _write(lines);
        }
    }
}
