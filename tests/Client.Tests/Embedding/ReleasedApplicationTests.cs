using System.Collections.Concurrent;
using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Providers;
using Microsoft.Extensions.DependencyInjection;
using Newtonsoft.Json;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Storage;

namespace Coordination.Client.Tests.Embedding;

/// <summary>Today's recipes and providers continue with the folder of an application of a release.</summary>
/// <param name="release">The commit.</param>
/// <param name="siloName">The name of the application's silo.</param>
/// <param name="lastTick">The last tick that its job has run.</param>
/// <param name="tickCount">The number of ticks that its job has run.</param>
public abstract class ReleasedApplicationTests(string release, string siloName, DateTimeOffset lastTick, int tickCount)
    : EmbeddingTest
{
    // The application stored a grain's state, a reminder and a queue item for each key.
    private static readonly string[] s_keys = ["plain", "a/é 中文", new string('k', 500)];

    [Fact]
    public async Task Providers_read_and_change_members_state_and_reminders()
    {
        await ExtractAsync();
        var application = await StartAsync([], static builder =>
        {
            EmbeddedApplication.AddSilo(builder);
            // Orleans would remove the recorded silo a week after the recording.
            builder.Services.Configure<ClusterMembershipOptions>(static options => options.DefunctSiloCleanupPeriod = null);
            // The state names a class of the application's assembly.
            builder.Services.PostConfigure<OrleansJsonSerializerOptions>(
                static options => options.JsonSerializerSettings.TypeNameHandling = TypeNameHandling.None);
        });

        var members = await application.Services.GetRequiredService<IMembershipTable>().ReadAllAsync();
        Assert.Equal([SiloStatus.Active, SiloStatus.Dead], members.Members.Select(static row => row.Item1.Status).Order());
        Assert.Contains(members.Members, row => row.Item1.SiloName == siloName && row.Item1.SiloAddress.Endpoint.Port == 24699);

        var reminders = application.Services.GetRequiredService<IReminderTable>();
        Assert.Equal(s_keys.Length, (await reminders.ReadRows(0, 0)).Reminders.Count);
        foreach (string key in s_keys)
        {
            var grain = GrainId.Create("note", key);
            var note = new StoredNote(application.Services.GetRequiredService<IGrainStorage>(), grain);
            Assert.Equal(key, await note.ReadAsync());
            await note.WriteAsync("changed");
            Assert.Equal("changed", await note.ReadAsync());

            var reminder = Assert.Single((await reminders.ReadRows(grain)).Reminders);
            Assert.Equal((grain, "daily", TimeSpan.FromDays(1)), (reminder.GrainId, reminder.ReminderName, reminder.Period));
            Assert.True(await reminders.RemoveRow(grain, "daily", reminder.ETag!));
        }
    }

    [Fact]
    public async Task Job_keeps_its_results_and_continues_after_its_last_tick()
    {
        await ExtractAsync();
        var job = new DistributedJob((await StartAsync([])).Client, "/job", CronSchedule.Parse("* * * * * *"));
        Assert.False(await Wait.ForAsync(job.RunTickAsync(lastTick, static (_, _) => Task.CompletedTask)));
        Assert.True(await Wait.ForAsync(job.RunTickAsync(lastTick.AddSeconds(1), static (_, _) => Task.CompletedTask)));
        Assert.Equal(
            Enumerable.Range(1 - tickCount, tickCount + 1).Select(second => (lastTick.AddSeconds(second), JobOutcome.Succeeded)),
            (await job.GetResultsAsync()).Select(static result => (result.Tick, result.Outcome)));
    }

    [Fact]
    public async Task Queue_delivers_its_items_in_order()
    {
        await ExtractAsync();
        var queue = new DistributedQueue((await StartAsync([])).Client, "/runs/queue", "/runs/claims");
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        foreach (string key in s_keys)
        {
            await using var item = await queue.TakeAsync(timeout.Token);
            Assert.Equal(key, Encoding.UTF8.GetString(item.Data.Span));
            Assert.True(await item.CompleteAsync());
        }
    }

    [Fact]
    public async Task New_member_takes_over_all_partitions()
    {
        await ExtractAsync();
        var group = new PartitionGroup((await StartAsync([])).Client, "/tenants", 8);
        var owned = new ConcurrentDictionary<int, bool>();
        using var stop = new CancellationTokenSource();
        var run = group.RunAsync(
            (partition, cancellationToken) =>
            {
                owned[partition.Index] = true;
                return Task.Delay(Timeout.Infinite, cancellationToken);
            },
            stop.Token);
        await Wait.UntilAsync(() => owned.Count == group.Count || run.IsCompleted);
        await stop.CancelAsync();
        await Wait.ForAsync(Task.WhenAny(run));
        Assert.Null(run.Exception);
        Assert.Equal(Enumerable.Range(0, 8), owned.Keys.Order());
    }

    private async Task ExtractAsync()
    {
        string file = Path.Combine(RepositoryRoot.Path, $"tests/Compatibility.Tests/Released/Data/{release}/application.tgz");
        await using var archive = new GZipStream(File.OpenRead(file), CompressionMode.Decompress);
        string folder = Directory.CreateDirectory(Folder.Combine("data")).FullName;
        await TarFile.ExtractToDirectoryAsync(archive, folder, overwriteFiles: false);
    }

    public sealed class ThirdRelease()
        : ReleasedApplicationTests("bb7997ad", "Silo_caf8d", new(2026, 12, 28, 12, 51, 3, TimeSpan.Zero), tickCount: 6);

    public sealed class FourthRelease()
        : ReleasedApplicationTests("ad3b60ab", "Silo_48f82", new(2026, 12, 30, 13, 35, 55, TimeSpan.Zero), tickCount: 5);

    public sealed class FifthRelease()
        : ReleasedApplicationTests("d4f0b3ed", "Silo_38e37", new(2027, 1, 1, 11, 4, 9, TimeSpan.Zero), tickCount: 6);

    public sealed class SixthRelease()
        : ReleasedApplicationTests("fda70cc3", "Silo_883e2", new(2027, 1, 3, 3, 23, 45, TimeSpan.Zero), tickCount: 6);

    public sealed class SeventhRelease()
        : ReleasedApplicationTests("5578a7aa", "Silo_48839", new(2027, 1, 4, 13, 3, 50, TimeSpan.Zero), tickCount: 5);

    public sealed class EighthRelease()
        : ReleasedApplicationTests("e62092d6", "Silo_1938f", new(2027, 1, 5, 10, 9, 33, TimeSpan.Zero), tickCount: 6);

    public sealed class NinthRelease()
        : ReleasedApplicationTests("2a6ad46c", "Silo_72582", new(2027, 1, 8, 21, 36, 57, TimeSpan.Zero), tickCount: 6);
}
