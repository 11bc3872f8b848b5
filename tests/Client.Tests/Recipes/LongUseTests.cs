using System.Runtime.CompilerServices;
using System.Text;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.ThroughGrains;
using Coordination.Engine.Validation;
using Coordination.Hosting.Monitoring;
using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Server.Writing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Tests.Recipes;

/// <summary>A silo, recipes and the tool after years of use. The counters are set in the tree, not counted up. The zxids begin
/// just before the end of an epoch.</summary>
public sealed class LongUseTests : IAsyncLifetime
{
    private const long FirstZxid = 0x7_ffff_fff0;

    private SiloInProcess _silo = null!;
    private CoordinationClient _client = null!;

    /// <summary>Counters just before the suffix gains its sign, loses a digit, and loses its sign.</summary>
    public static TheoryData<int> Limits => [int.MaxValue - 2, -1_000_000_002, -3];

    private Replica Replica => _silo.Services.GetRequiredService<Replica>();

    public async ValueTask InitializeAsync()
    {
        _silo = await SiloInProcess.StartAsync(FreePort.Take(), "--first-zxid", $"{FirstZxid}");
        // A start would begin the next epoch.
        ValidatorOf(_silo.Services.GetRequiredService<WritePipeline>()).BeginsEpoch = false;
        _client = await CoordinationClient.ConnectAsync(
            new CoordinationClientOptions { ConnectionString = $"{_silo.ClientEndPoint}", SessionTimeout = Wait.Timeout });
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _silo.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(Limits))]
    public async Task Lock_passes_to_one_contender_after_the_other(int counter)
    {
        await SetCounterAsync("/lock", counter);
        await using var observer = await LeaderObserver.StartAsync(_client, "/lock");
        var contenders = new List<Task<LockHandle>>();
        for (int i = 0; i < 6; i++)
        {
            contenders.Add(new DistributedLock(_client, "/lock", $"{i}").AcquireAsync());
            await Wait.UntilAsync(async () => (await _client.GetChildrenAsync("/lock")).Names.Count == contenders.Count);
        }
        Assert.Equal(["0", "1", "2", "3", "4", "5"], await new DistributedLock(_client, "/lock").GetContendersAsync());

        foreach (var (index, contender) in contenders.Index())
        {
            await using var held = await contender.WaitAsync(Wait.Timeout);
            await Wait.UntilAsync(() => observer.Leader == $"{index}");
            Assert.Equal(index + 1, contenders.Count(static each => each.IsCompleted));
        }
    }

    // Apache ZooKeeper repeats the largest number.
    [Theory]
    [InlineData(5, int.MinValue + 100_000_000)]
    [InlineData(5, 4)]
    [InlineData(int.MaxValue, int.MaxValue)]
    [InlineData(int.MinValue, int.MaxValue)]
    public async Task Holder_excludes_others_after_any_number_of_attempts(int ofHolder, int ofOthers)
    {
        var shared = new DistributedReadWriteLock(_client, "/shared");
        (string Path, Func<Task<LockHandle?>> TryAsync)[] locks =
        [
            ("/lock", () => new DistributedLock(_client, "/lock").TryAcquireAsync(TimeSpan.Zero)),
            ("/shared", () => shared.TryAcquireWriteAsync(TimeSpan.Zero)),
            ("/semaphore/leases", () => new DistributedSemaphore(_client, "/semaphore", 1).TryAcquireAsync(TimeSpan.Zero)),
        ];
        foreach (var (path, tryAsync) in locks)
        {
            await SetCounterAsync(path, ofHolder);
            await using var held = await tryAsync();
            Assert.NotNull(held);
            for (int attempt = 0; attempt < 8; attempt++)
            {
                await Wait.UntilAsync(async () => (await _client.GetChildrenAsync(path)).Names.Count == 1);
                await SetCounterAsync(path, ofOthers);
                Assert.Null(await tryAsync());
            }
        }
    }

    [Theory]
    [MemberData(nameof(Limits))]
    public async Task Queue_keeps_its_order_and_priorities(int counter)
    {
        await SetCounterAsync("/plain", counter);
        await SetCounterAsync("/ranked", counter);
        var plain = new DistributedQueue(_client, "/plain", "/plain-claims");
        var ranked = new DistributedQueue(_client, "/ranked", "/ranked-claims");
        for (byte i = 0; i < 8; i++)
        {
            await plain.PutAsync(new[] { i });
            await ranked.PutWithPriorityAsync(new[] { i }, i % 2);
        }

        Assert.All((await _client.GetChildrenAsync("/plain")).Names, static name => Assert.True(ElementName.IsName(name)));
        Assert.Equal("01234567", await TakeAsync(plain, 8));
        Assert.Equal("02461357", await TakeAsync(ranked, 8));
    }

    [Theory]
    [InlineData(int.MaxValue - 1)]
    [InlineData(-2)]
    public async Task Only_one_conditional_write_succeeds_at_each_version(int version)
    {
        await SetVersionAsync("/value", version);
        var value = new AtomicValue(_client, "/value");
        for (int i = 0; i < 4; i++)
        {
            var read = await value.GetAsync();
            Assert.Equal(unchecked(version + i), read?.Version);
            Assert.True(await value.TrySetAsync("first"u8.ToArray(), read));
            Assert.False(await value.TrySetAsync("second"u8.ToArray(), read));
        }
    }

    [Fact]
    public async Task Finding_warns_from_2_to_the_30_until_the_znodes_are_deleted()
    {
        var log = new RecordedLog();
        var monitor = new CounterMonitor(new BackgroundTasks(TimeProvider.System), new Logger<CounterMonitor>(log));
        await SetCounterAsync("/old/lock", (1 << 30) - 1);
        await TreeMonitor.WalkAsync(Replica, [monitor.BeginCheck()], default);
        Assert.Empty(monitor.Find(""));

        await _client.CreateAsync("/old/lock/next");
        await SetVersionAsync("/old/value", -5);
        await TreeMonitor.WalkAsync(Replica, [monitor.BeginCheck()], default);
        Assert.Equal("high-counter", Assert.Single(monitor.Find("")).Cause);
        Assert.Matches("sequence counter of /old/lock .*version of /old/value ", string.Concat(log.Warnings));

        await _client.DeleteRecursiveAsync("/old");
        await TreeMonitor.WalkAsync(Replica, [monitor.BeginCheck()], default);
        Assert.Empty(monitor.Find(""));
    }

    [Fact]
    public async Task Tokens_rise_and_history_continues_in_the_next_epoch()
    {
        var tokens = new List<long>();
        for (int i = 0; i < 12; i++)
        {
            await using var held = await new DistributedLock(_client, "/lock").AcquireAsync();
            tokens.Add(held.FencingToken);
        }

        Assert.Equal(tokens.Distinct().Order(), tokens);
        Assert.Equal([7, 8], tokens.Select(static token => token >> 32).Distinct());
        var history = await RunToolAsync("history", "/lock", "--ephemeral", "--output", "json");
        Assert.All(tokens, token => Assert.Contains($"0x{token:x}", history.Text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Tool_works_with_negative_versions_and_counters()
    {
        await SetVersionAsync("/value", int.MinValue);
        await SetCounterAsync("/lock", int.MinValue);
        await using var held = await new DistributedLock(_client, "/lock").AcquireAsync();

        await RunToolAsync("set", "/value", "first", "--version", $"{int.MinValue}");
        await RunToolAsync("set", "/value", "second", "--version", $"{int.MinValue}");
        var locked = await RunToolAsync("lock", "/lock", "--wait", "0", "--", "echo", "second holder");

        Assert.Equal("first", (await _client.GetDataAsync("/value")).Text);
        Assert.Equal((4, ""), (locked.ExitCode, locked.Text));
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Checkpoint_returns_its_space_after_a_leak_is_deleted()
    {
        string file = Path.Combine(_silo.Folder, "checkpoint.db");
        await _client.CreateAsync("/leak");
        for (int i = 0; i < 100; i++)
            await _client.CreateAsync($"/leak/{i}", new byte[500_000]);
        await Wait.UntilAsync(() => new FileInfo(file).Length > 20 << 20);

        await _client.DeleteRecursiveAsync("/leak");

        await Wait.UntilAsync(() => new FileInfo(file).Length < 1 << 20);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_validator")]
    private static extern ref WriteValidator ValidatorOf(WritePipeline pipeline);

    private static async Task<string> TakeAsync(DistributedQueue queue, int count)
    {
        var taken = new StringBuilder();
        while (taken.Length < count)
        {
            await using var item = await queue.TakeAsync().WaitAsync(Wait.Timeout);
            taken.Append(item.Data.Span[0]);
            Assert.True(await item.CompleteAsync());
        }
        return taken.ToString();
    }

    private Task<ToolRun> RunToolAsync(params string[] arguments) => ToolRun.RunAsync($"{_silo.ClientEndPoint}", arguments);

    private async Task SetCounterAsync(string path, int counter)
    {
        await _client.EnsurePathAsync($"{path}/child");
        await _client.DeleteAsync($"{path}/child");
        Change(path, node => node.OwnChildren!.Created = counter);
    }

    private async Task SetVersionAsync(string path, int version)
    {
        await _client.EnsurePathAsync(path);
        Change(path, node => node.Version = version);
    }

    private void Change(string path, Action<Engine.Tree.Znode> change)
    {
        using (Replica.Lock.EnterWrite())
            change(Replica.State.Tree.Find(Encoding.UTF8.GetBytes(path))!);
    }
}
