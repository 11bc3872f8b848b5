using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Server.Backups;
using Coordination.Storage.Backups;

namespace Coordination.Server.Tests.Replicas.Backups;

/// <summary>The epoch with which a restore, an import, a takeover or a recovery begins.</summary>
public sealed class RestoredEpochTests
{
    private static readonly DateTimeOffset s_now = new(2026, 1, 31, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(0, 99)]
    [InlineData(3600, 3600)]
    public async Task Restore_is_above_a_restored_service_that_has_continued(int seconds, int elections)
    {
        int original = await RestoreAsync(5, saved: s_now, s_now);
        Assert.True(await RestoreAsync(original, saved: s_now, s_now.AddSeconds(seconds)) > original + elections);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(1 << 30)]
    public async Task Restore_is_above_an_earlier_one_of_the_same_backup(int epoch)
    {
        const int elections = 5;
        int earlier = await RestoreAsync(epoch, saved: s_now, s_now);
        Assert.True(await RestoreAsync(epoch, saved: s_now, s_now.AddSeconds(10)) > earlier + elections);
    }

    [Fact]
    public async Task Backup_from_a_wrong_clock_wastes_no_epochs()
    {
        int expected = await RestoreAsync(5, saved: s_now, s_now);
        Assert.InRange(await RestoreAsync(5, saved: DateTimeOffset.UnixEpoch, s_now), expected, expected + 5);
        Assert.Equal(expected, await RestoreAsync(5, saved: s_now.AddYears(50), s_now));
    }

    [Fact]
    public void Epoch_is_above_those_that_earlier_versions_chose() =>
        Assert.True(NewLog.NextEpoch(5, s_now) > s_now.ToUnixTimeSeconds() / 60);

    [Fact]
    public void Clock_in_the_far_future_is_an_error() =>
        Assert.Contains("Check the clock", Assert.Throws<IOException>(() => NewLog.NextEpoch(5, s_now.AddYears(100))).Message);

    private static async Task<int> RestoreAsync(int epoch, DateTimeOffset saved, DateTimeOffset now)
    {
        using var file = new MemoryStream();
        var state = new CheckpointState(1, Zxid.FirstOf(epoch), 0, epoch, LogFormat.InitialLevel);
        using (var writer = new BackupWriter(file, new BackupHeader(state, saved, BackupOrigin.Store)))
            writer.Complete();
        file.Position = 0;
        using var backup = await BackupReader.OpenAsync(file, "test", default);
        return (await new Restoration(backup, new FixedTime(now)).CreateAsync(default)).State.Epoch;
    }

    private sealed class FixedTime(DateTimeOffset now) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => now;
    }
}
