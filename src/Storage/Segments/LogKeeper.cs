using Coordination.Storage.Disks;

namespace Coordination.Storage.Segments;

/// <summary>The thread that prepares the next segment, and records the end of the log each second. No append waits for
/// it.</summary>
internal sealed class LogKeeper : IDisposable
{
    private const int MillisecondsBetweenConfirmations = 1000;

    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(30);

    private readonly SegmentWriter _writer;
    private readonly FailureLatch _latch;
    // It is not disposed, because a later append can still set it.
    private readonly AutoResetEvent _due = new(false);
    private readonly Thread _thread;
    // The segment whose successor was requested last. Only the thread that appends uses it.
    private long _requestedAfter;
    private volatile bool _isStopping;

    public LogKeeper(SegmentWriter writer, FailureLatch latch)
    {
        (_writer, _latch) = (writer, latch);
        _thread = new Thread(Run) { IsBackground = true, Name = "log keeper" };
        _thread.Start();
    }

    /// <summary>Called after each frame, under the lock for appends.</summary>
    public void FrameWritten()
    {
        if (!_writer.NeedsSpare || _requestedAfter == _writer.View.Last.Number)
            return;
        _requestedAfter = _writer.View.Last.Number;
        _due.Set();
    }

    public void Dispose()
    {
        _isStopping = true;
        _due.Set();
        _thread.Join(s_stopTimeout);
    }

    private void Run()
    {
        long confirmed = Environment.TickCount64;
        try
        {
            while (true)
            {
                long left = confirmed + MillisecondsBetweenConfirmations - Environment.TickCount64;
                bool isSpareDue = left > 0 && _due.WaitOne((int)left);
                if (_isStopping || _latch.IsSet)
                    return;
                if (isSpareDue)
                {
                    _writer.PrepareSpare();
                    continue;
                }
                confirmed = Environment.TickCount64;
                _writer.Confirm();
            }
        }
        catch (Exception failure)
        {
            _latch.Set(failure);
        }
    }
}
