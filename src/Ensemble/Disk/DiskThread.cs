using Coordination.Ensemble.Rows;
using Coordination.Storage;

namespace Coordination.Ensemble.Disk;

/// <summary>Writes for the member, so that its ticks and messages do not wait for a flush.</summary>
internal sealed class DiskThread(MemberFolder folder, MemberGate gate, MemberLogger log) : IMemberDisk
{
    // Writes need only a majority of the disks, so their times do not reveal a slow one.
    private const long SlowMilliseconds = 1000;

    private readonly object _lock = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private FolderWrite? _next;
    private bool _isStopping;
    private (LogTail After, IReadOnlyList<LogRow> Rows)? _lastRead;

    public void Start() => new Thread(Run) { IsBackground = true, Name = "member disk" }.Start();

    /// <summary>Ends the thread after the write that it has received.</summary>
    public Task StopAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            _isStopping = true;
            Monitor.Pulse(_lock);
        }
        return _ended.Task.WaitAsync(cancellationToken);
    }

    public void BeginWrite(FolderWrite write)
    {
        lock (_lock)
        {
            _next = write;
            Monitor.Pulse(_lock);
        }
    }

    public LogTail? FindTail(long position) => folder.FindTail(position);

    /// <remarks>A leader repeats its probe after each response to a heartbeat, and reads under the member's lock. With a row of
    /// 64 MB, these reads would delay its heartbeats, and then those of each next leader. Committed rows never change, so the last
    /// read is kept.</remarks>
    public IReadOnlyList<LogRow> Read(LogTail after, long through, int maxBytes)
    {
        if (_lastRead is not { Rows: [.., var last] } read || read.After != after || last.Position > through)
            _lastRead = (after, folder.Read(after, through, maxBytes));
        return _lastRead.Value.Rows;
    }

    private void Run()
    {
        try
        {
            while (Take() is { } write)
            {
                long began = Environment.TickCount64;
                folder.Write(write);
                if (write.Checkpoint is { } checkpoint)
                    log.CheckpointInstalled(checkpoint.Tail.LastZxid);
                else if (Environment.TickCount64 - began is > SlowMilliseconds and var milliseconds)
                    log.SlowFlush(milliseconds, folder.Files.Folder.Path);
                gate.Post(static member => member.CompleteWrite());
            }
        }
        catch (Exception failure)
        {
            gate.Stop(failure);
        }
        _ended.SetResult();
    }

    private FolderWrite? Take()
    {
        lock (_lock)
        {
            while (_next is null && !_isStopping)
                Monitor.Wait(_lock);
            (var write, _next) = (_next, null);
            return write;
        }
    }
}
