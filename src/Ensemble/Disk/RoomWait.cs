using Coordination.Storage.Disks;

namespace Coordination.Ensemble.Disk;

/// <summary>Repeats a step of a member until its disk has room for it.</summary>
/// <remarks>The wait ends only with the member. To Raft, it is a write of a stalled disk: the member confirms nothing, does not
/// lead, and delays no other server. An exit would gain nothing, because a start needs room as well.</remarks>
internal sealed class RoomWait(MemberFolder folder, MemberLogger log)
{
    // A disk at its limit can fail each write once.
    private const long MillisecondsBetweenReports = 60_000;

    private static readonly TimeSpan _retryDelay = TimeSpan.FromMilliseconds(250);

    private long _nextReport;

    /// <param name="step">It can be repeated after it has failed for lack of space.</param>
    /// <param name="stopping">Ends the wait with the last failure.</param>
    public void Run(Action step, CancellationToken stopping)
    {
        while (true)
        {
            try
            {
                step();
                return;
            }
            catch (Exception failure) when (FullVolume.IsCauseOf(failure))
            {
                Report(failure);
                if (stopping.WaitHandle.WaitOne(_retryDelay))
                    throw;
            }
        }
    }

    private void Report(Exception failure)
    {
        // Another program, or a quota that the file system does not report, can take the margin. A cleanup may still make room.
        folder.Files.Folder.Margin.ReportFailure(failure);
        if (Environment.TickCount64 < Volatile.Read(ref _nextReport))
            return;
        Volatile.Write(ref _nextReport, Environment.TickCount64 + MillisecondsBetweenReports);
        log.WaitingForRoom(failure.Message);
    }
}
