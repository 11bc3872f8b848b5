using Coordination.Engine;
using Coordination.Server.Background;
using Coordination.Server.Memory;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Server.Writing;

namespace Coordination.Server.Tests.Replicas.Memory;

public sealed class MemoryMonitorTests : IDisposable
{
    private const long Megabyte = 1 << 20;

    private static readonly MemoryLimits s_limits = new(Heap: 400 * Megabyte) { Soft = 200 * Megabyte, Hard = 300 * Megabyte };

    private readonly TestProcessMemory _memory;
    private readonly RecordingLogger<MemoryMonitor> _log = new();
    private readonly ManualTimeProvider _time = new();
    private readonly WritePipeline _pipeline;
    private readonly MemoryMonitor _monitor;
    private int _znodes = 1000;

    public MemoryMonitorTests()
    {
        var replica = new Replica(Guid.NewGuid(), CoordinationState.Genesis(), default);
        _pipeline = Defaults.Pipeline(replica, _time);
        _memory = new TestProcessMemory { Buffers = s_limits.Slack };
        _monitor = new MemoryMonitor(
            s_limits, _memory, new MemoryBudget(s_limits, replica), replica, _pipeline, _time, _log, new BackgroundTasks(_time));
    }

    public void Dispose() => _pipeline.Dispose();

    [Fact]
    public void Garbage_does_not_count()
    {
        _memory.Tree = 100 * Megabyte;
        for (int second = 0; second < 600; second++)
        {
            _memory.Garbage += 150 * Megabyte;
            CheckAfterASecond();
            Assert.True(_pipeline.HasRoomToGrow);
        }
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public void Growth_is_rejected_after_collection_confirms_use()
    {
        _memory.Tree = 301 * Megabyte;
        CheckAfterASecond();
        CheckAfterASecond();
        Assert.False(_pipeline.HasRoomToGrow);
        Assert.Equal(1, _memory.Requests);
        Assert.Equal(
            [
                "Error: Memory use of 301 MB is above the hard limit of 300 MB; rejecting creates and growing sets",
                "Warning: Memory use of 301 MB is above the soft limit of 200 MB",
            ],
            _log.Lines);
    }

    [Fact]
    public void Collection_by_runtime_is_not_repeated()
    {
        _memory.Tree = 301 * Megabyte;
        _memory.Collect();
        CheckAfterASecond();
        Assert.False(_pipeline.HasRoomToGrow);
        Assert.Equal(0, _memory.Requests);
    }

    [Fact]
    public void Varying_use_near_limit_changes_nothing()
    {
        Fill(301);
        int requests = _memory.Requests;
        for (int second = 0; second < 600; second++)
        {
            // Memory use varies with the number of connections.
            _memory.Tree = (264 + (second % 40)) * Megabyte;
            _memory.Garbage += 50 * Megabyte;
            if (second % 7 == 0)
                _memory.Collect();
            CheckAfterASecond();
            Assert.False(_pipeline.HasRoomToGrow);
        }
        Assert.Equal(requests, _memory.Requests);
        Assert.Equal(2, _log.Lines.Length);
    }

    [Fact]
    public void Deletes_end_rejection()
    {
        Fill(301);
        _memory.Tree = 262 * Megabyte;
        _znodes -= 10;
        Assert.True(SecondsUntil(() => _pipeline.HasRoomToGrow) <= 3);
        Assert.Equal("Warning: Memory use fell to 262 MB; accepting creates and growing sets again", _log.Lines[^1]);
        Fill(301);
        Assert.False(_pipeline.HasRoomToGrow);
    }

    [Theory]
    [InlineData(250)]
    [InlineData(301)]
    public void Copies_of_a_large_deletion_count_only_while_they_are_in_use(int megabytes)
    {
        CheckAfterASecond();
        _znodes = 0;
        _memory.Tree = megabytes * Megabyte;
        SecondsUntil(() => _monitor.IsAboveSoftLimit);
        for (int second = 0; second < 3; second++)
            CheckAfterASecond();

        _memory.Garbage = 0;
        _memory.Tree = 70 * Megabyte;

        Assert.True(SecondsUntil(() => _pipeline.HasRoomToGrow && !_monitor.IsAboveSoftLimit) <= 8);
    }

    [Fact]
    public void Limit_lifts_when_memory_is_free_without_any_delete()
    {
        Fill(301);
        _memory.Tree = 200 * Megabyte;
        Assert.True(SecondsUntil(() => _pipeline.HasRoomToGrow) <= 62);
    }

    [Fact]
    public void Size_of_the_tree_decides_without_any_collection()
    {
        foreach (var (megabytes, hasRoom) in ((int, bool)[])[(235, true), (237, false), (200, false), (198, true)])
        {
            _monitor.Check(new StateSize(megabytes * Megabyte, 1, 0));
            Assert.Equal(hasRoom, _pipeline.HasRoomToGrow);
        }
        Assert.Equal(0, _memory.Requests);
    }

    [Fact]
    public void Buffers_of_past_traffic_make_no_create_fail()
    {
        _memory.Tree = 290 * Megabyte;
        _memory.Collect();
        _monitor.Check(new StateSize(226 * Megabyte, 1, 0));
        Assert.True(_pipeline.HasRoomToGrow);
    }

    [Fact]
    public async Task Limits_that_exceed_the_heap_cause_a_warning()
    {
        var limits = s_limits with { FixedClients = 200 * Megabyte };
        var replica = new Replica(Guid.NewGuid(), CoordinationState.Genesis(), default);
        var monitor = new MemoryMonitor(
            limits, _memory, new MemoryBudget(limits, replica), replica, _pipeline, _time, _log, new BackgroundTasks(_time));

        await _monitor.RunAsync(new CancellationToken(canceled: true));
        await monitor.RunAsync(new CancellationToken(canceled: true));

        Assert.StartsWith("Warning: The limits on memory admit 468 MB, but the heap has 400 MB", Assert.Single(_log.Lines));
    }

    [Theory]
    [InlineData(60, false, 1)]
    [InlineData(64, false, 1)]
    [InlineData(65, false, 0)]
    [InlineData(60, true, 0)]
    public async Task Limit_that_admits_no_tree_causes_a_warning(int megabytes, bool isEmbedded, int warnings)
    {
        var limits = s_limits with { Hard = megabytes * Megabyte, IsEmbedded = isEmbedded };
        var replica = new Replica(Guid.NewGuid(), CoordinationState.Genesis(), default);
        var monitor = new MemoryMonitor(
            limits, _memory, new MemoryBudget(limits, replica), replica, _pipeline, _time, _log, new BackgroundTasks(_time));

        await monitor.RunAsync(new CancellationToken(canceled: true));

        Assert.Equal(warnings, _log.Lines.Length);
        Assert.All(_log.Lines, line => Assert.StartsWith($"Warning: The hard limit on memory of {megabytes} MB admits no", line));
    }

    [Theory]
    [InlineData(65)]
    [InlineData(73)]
    [InlineData(300)]
    public void Emptied_tree_may_grow_again_under_any_limit(int megabytes)
    {
        var limits = s_limits with { Hard = megabytes * Megabyte, Soft = megabytes * Megabyte };
        var replica = new Replica(Guid.NewGuid(), CoordinationState.Genesis(), default);
        var monitor = new MemoryMonitor(
            limits, _memory, new MemoryBudget(limits, replica), replica, _pipeline, _time, _log, new BackgroundTasks(_time));
        monitor.Check(new StateSize(limits.Hard - limits.Base, 1000, 0));
        Assert.False(_pipeline.HasRoomToGrow);

        monitor.Check(new StateSize(10_000, 5, 0));

        Assert.True(_pipeline.HasRoomToGrow);
        Assert.False(monitor.IsAboveSoftLimit);
    }

    [Fact]
    public void Insufficient_deletes_request_fewer_collections()
    {
        Fill(400);
        int before = _memory.Requests;
        for (int second = 0; second < 600; second++)
        {
            _znodes--;
            CheckAfterASecond();
        }
        // After 1, 2, 4, ... 32 seconds, and then every minute.
        Assert.InRange(_memory.Requests - before, 10, 16);
        _memory.Tree = 250 * Megabyte;
        _znodes--;
        Assert.True(SecondsUntil(() => _pipeline.HasRoomToGrow) <= 62);
    }

    [Fact]
    public void Fast_growth_is_detected_before_interval_ends()
    {
        for (int second = 0; second < 60; second++)
        {
            _memory.Tree = 280 * Megabyte;
            _memory.Garbage = 25 * Megabyte;
            CheckAfterASecond();
        }
        _memory.Garbage = 0;
        _memory.Tree = 330 * Megabyte;
        Assert.True(SecondsUntil(() => !_pipeline.HasRoomToGrow) <= 2);
    }

    [Fact]
    public void Soft_limit_is_logged_once_per_crossing()
    {
        for (int round = 1; round <= 3; round++)
        {
            _memory.Tree = 201 * Megabyte;
            for (int second = 0; second < 300; second++)
            {
                _memory.Tree = (177 + (second % 30)) * Megabyte;
                CheckAfterASecond();
                _memory.Collect();
            }
            Assert.Equal(round, _log.Lines.Length);
            _memory.Tree = 150 * Megabyte;
            _memory.Collect();
            CheckAfterASecond();
        }
        Assert.All(_log.Lines, line => Assert.Matches("^Warning: Memory use of 20[0-6] MB is above the soft limit of 200 MB$", line));
        Assert.True(_pipeline.HasRoomToGrow);
    }

    private void Fill(int megabytes)
    {
        _memory.Tree = megabytes * Megabyte;
        _znodes += 100;
        SecondsUntil(() => !_pipeline.HasRoomToGrow);
    }

    private int SecondsUntil(Func<bool> isSo)
    {
        int seconds = 0;
        while (!isSo())
        {
            Assert.True(++seconds < 1000, "timeout");
            CheckAfterASecond();
        }
        return seconds;
    }

    private void CheckAfterASecond()
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        _monitor.Check(new StateSize(_znodes * 100, 1, 0));
    }
}
