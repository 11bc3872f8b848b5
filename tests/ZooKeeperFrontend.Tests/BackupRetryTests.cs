using Coordination.Hosting;
using Coordination.Server.Background;
using Coordination.Server.Cluster;
using Coordination.Storage.Backups;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.ZooKeeperFrontend.Tests;

public sealed class BackupRetryTests
{
    [Theory]
    [InlineData(3600, new[] { 10, 20, 40, 80, 160, 320, 600, 600 })]
    [InlineData(60, new[] { 10, 20, 40, 60, 60 })]
    public async Task Delay_after_a_failed_backup_doubles_up_to_a_limit(int interval, int[] delays)
    {
        using var directory = new TemporaryDirectory();
        var time = new ManualTimeProvider();
        var backups = await CreateFailingAsync(directory, interval, time);
        using var stopping = new CancellationTokenSource();

        var running = backups.RunAsync(stopping.Token);

        foreach (var delay in delays.Select(static seconds => TimeSpan.FromSeconds(seconds)))
        {
            await Wait.UntilAsync(() => time.IsAnySetTo(delay), $"the next attempt follows after {delay}");
            time.Advance(delay);
        }
        await stopping.CancelAsync();
        await Wait.ForAsync(running);
    }

    // An exception would make the silo exit with 1.
    [Fact]
    public async Task Backup_that_fails_while_the_silo_stops_is_no_failure_of_the_task()
    {
        using var directory = new TemporaryDirectory();
        using var stopping = new CancellationTokenSource();
        var backups = await CreateFailingAsync(directory, interval: 60, new StoppingClock(stopping));

        var failure = await Record.ExceptionAsync(() => Wait.ForAsync(backups.RunAsync(stopping.Token)));

        Assert.Null(failure);
    }

    private static async Task<ScheduledBackups> CreateFailingAsync(TemporaryDirectory directory, int interval, TimeProvider time)
    {
        // A file has the name of the folder, so each attempt fails before it needs the service.
        await File.WriteAllTextAsync(directory.Combine("backups"), "");
        var schedule = new BackupSchedule(TimeSpan.FromSeconds(interval), Kept: 3, ChangeInterval: null, HasProgram: false);
        var cluster = new StandaloneView(Guid.NewGuid());
        return new ScheduledBackups(
            producer: null!, new BackupFolder(directory.Combine("backups"), "test", "id"), schedule, cluster, time,
            replica: null!, new BackgroundTasks(TimeProvider.System), NullLogger<ScheduledBackups>.Instance, changes: null);
    }

    // Each attempt reads the time directly before it writes.
    private sealed class StoppingClock(CancellationTokenSource stopping) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow()
        {
            stopping.Cancel();
            return base.GetUtcNow();
        }
    }
}
