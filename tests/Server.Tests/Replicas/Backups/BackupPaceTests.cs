using Coordination.Server.Backups;

namespace Coordination.Server.Tests.Replicas.Backups;

public sealed class BackupPaceTests
{
    [Theory]
    [InlineData(0, 1000, 1000)]
    [InlineData(820, 1090, 1120)] // pauses a tenth of the time
    [InlineData(1 << 20, 6900, 7000)]
    public void Backup_slows_down_with_the_write_load_up_to_a_limit(int bytesPerMillisecond, int minDuration, int maxDuration)
    {
        var time = new ManualTimeProvider();
        long started = time.GetTimestamp();
        var pace = new BackupPace(
            () => (long)(time.GetElapsedTime(started).TotalMilliseconds * bytesPerMillisecond), time,
            milliseconds => time.Advance(TimeSpan.FromMilliseconds(milliseconds)));
        // A second of work.
        for (int znode = 0; znode < 10_000; znode++)
        {
            time.Advance(TimeSpan.FromMicroseconds(100));
            pace.Step();
        }
        Assert.InRange(time.GetElapsedTime(started).TotalMilliseconds, minDuration, maxDuration);
    }
}
