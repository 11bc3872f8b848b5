using Coordination.Engine;
using Coordination.Server.Background;
using Coordination.Server.Memory;

namespace Coordination.Server.Tests.Replicas.Memory;

public sealed class MemoryBudgetTests
{
    private const long Megabyte = 1 << 20;

    private readonly Replica _replica = new(Guid.NewGuid(), CoordinationState.Genesis(), default);
    private readonly List<(string Principal, DisconnectCause Cause)> _disconnected = [];
    private MemoryBudget _budget;

    public MemoryBudgetTests() =>
        _budget = new MemoryBudget(new MemoryLimits(Heap: 768 * Megabyte) { FixedClients = 90 * Megabyte }, _replica);

    [Theory]
    [InlineData(128)]
    [InlineData(256)]
    [InlineData(768)]
    [InlineData(4096)]
    [InlineData(262_144)]
    public void Defaults_fit_the_heap_beside_any_tree(long megabytes)
    {
        var limits = new MemoryLimits(megabytes * Megabyte);
        for (long tree = limits.Base; tree <= limits.Hard; tree += limits.Hard / 10)
            Assert.InRange(tree - limits.Base + limits.Reserve + limits.ClientsBeside(tree) + limits.Log, 0, limits.Heap);
        Assert.InRange(limits.Total + limits.Backups, limits.Heap / 2, limits.Heap);
    }

    [Fact]
    public void Clients_get_more_room_beside_a_small_tree_unless_the_option_is_set()
    {
        var limits = new MemoryLimits(768 * Megabyte);
        Assert.Equal((371 * Megabyte, 115 * Megabyte), (limits.ClientsBeside(limits.Base), limits.ClientsBeside(limits.Hard)));
        Assert.Equal(8 * Megabyte, (limits with { FixedClients = 8 * Megabyte }).ClientsBeside(limits.Base));
    }

    [Theory]
    [InlineData(64, 371)]
    [InlineData(576, 115)]
    public void Backups_have_their_room_beside_any_tree_and_disconnect_no_client(int tree, int clients)
    {
        _budget = new MemoryBudget(new MemoryLimits(768 * Megabyte), _replica);
        _budget.Check(tree * Megabyte);
        Open("healthy", clients);
        using BackupRoom.Lease first = new(_budget.Backups), second = new(_budget.Backups);

        Assert.True(first.TryResize(39 * Megabyte));
        Assert.False(second.TryResize(Megabyte));

        _budget.Check(tree * Megabyte);
        Assert.Empty(_disconnected);
    }

    [Fact]
    public void Largest_consumer_is_slowed_down_and_then_disconnected()
    {
        var (small, large) = (Open("small", 10), Open("large", 45));
        Assert.False(large.IsSlowed);

        large.Update(70 * Megabyte);
        Assert.Equal((false, true), (small.IsSlowed, large.IsSlowed));
        Assert.Empty(_disconnected);

        small.Update(21 * Megabyte);
        Assert.Equal([("large", DisconnectCause.Largest)], _disconnected);
        large.Update(70 * Megabyte);
        Assert.Equal((21 * Megabyte, false), (_budget.Used, small.IsSlowed));
    }

    [Fact]
    public void Many_small_connections_do_not_displace_one_of_another_principal()
    {
        Open("single", 30);
        for (int i = 0; i < 1000; i++)
        {
            Open("many", 1);
            Assert.True(_budget.Used <= _budget.Limit);
        }
        Assert.Equal([("many", DisconnectCause.Largest)], _disconnected.Distinct());
    }

    [Fact]
    public void Backlog_that_the_connections_of_an_application_share_counts_once()
    {
        for (int i = 0; i < 400; i++)
            Open("watchers", 0, backlog: 10);
        _replica.State.Watches.Events.AddBytes(10 * Megabyte);

        Open("leaking", 81);

        Assert.Equal([("leaking", DisconnectCause.Largest)], _disconnected);
    }

    [Fact]
    public void Stalled_client_is_disconnected_before_a_larger_one_that_reads()
    {
        var (reading, stalled) = (Open("reading", 50), Open("stalled", 0));
        stalled.Update(0, transit: 30 * Megabyte);
        stalled.Sending.Begin();
        Check(4);
        Assert.Empty(_disconnected);

        reading.Update(61 * Megabyte);

        Assert.Equal([("stalled", DisconnectCause.Stalled)], _disconnected);
    }

    [Theory]
    [InlineData(60, false, null)]
    [InlineData(70, false, nameof(DisconnectCause.Stalled))]
    [InlineData(250, true, null)]
    [InlineData(260, true, nameof(DisconnectCause.Behind))]
    public void Client_with_a_backlog_stays_within_its_limit_while_memory_is_free(int backlog, bool reads, string? cause)
    {
        _budget = new MemoryBudget(new MemoryLimits(Heap: 4096 * Megabyte), _replica);
        var account = Open("watcher", 0, backlog);
        account.Update(0, MemoryAccount.Step);
        account.Sending.Begin();

        for (int second = 0; second < 60; second++)
        {
            Check(4);
            if (reads)
                account.Sending.Begin();
        }

        Assert.Equal(cause, _disconnected.Select(static one => one.Cause.ToString()).SingleOrDefault());
    }

    [Fact]
    public void Large_requests_wait_for_room_and_applications_take_turns()
    {
        var flood = Enumerable.Range(0, 200).Select(_ => _budget.Reserve(Open("flood", 0), Megabyte)).ToList();
        Assert.Equal(22, flood.Count(static one => one.Task.IsCompleted));
        var first = _budget.Reserve(Open("quiet", 0), Megabyte);
        Assert.True(first.Task.IsCompleted);
        var quiet = _budget.Reserve(Open("quiet", 0), Megabyte);
        Assert.False(quiet.Task.IsCompleted);

        flood[..4].ForEach(reservation => _budget.Release(reservation.Account));

        Assert.True(quiet.Task.IsCompleted);
        _budget.Release(first.Account);
        _budget.Release(quiet.Account);
        foreach (var reservation in flood)
        {
            Assert.True(reservation.Task.IsCompleted);
            _budget.Release(reservation.Account);
        }
        Assert.Equal((0, false), (_budget.Used, _budget.HasWaiters));
        Assert.Empty(_disconnected);
    }

    [Fact]
    public void Application_waits_only_for_its_own_request_beside_uploads_that_never_end()
    {
        for (int i = 0; i < 200; i++)
            _budget.Expedite(_budget.Reserve(Open("uploads", 0), Megabyte));
        var own = Enumerable.Range(0, 3).Select(_ => _budget.Reserve(Open("quiet", 0), Megabyte)).ToList();

        for (int i = 0; i < own.Count; i++)
        {
            Assert.Equal(i + 1, own.Count(static one => one.Task.IsCompleted));
            _budget.Release(own[i].Account);
        }
    }

    [Fact]
    public void First_requests_of_many_applications_stay_within_the_budget()
    {
        var firsts = Enumerable.Range(0, 200).Select(index => _budget.Reserve(Open($"{index}", 0), Megabyte)).ToList();

        foreach (var reservation in firsts)
        {
            Assert.InRange(_budget.Used, Megabyte, _budget.Limit / 4 * 3);
            Assert.True(reservation.Task.IsCompleted);
            _budget.Release(reservation.Account);
        }
    }

    [Fact]
    public void One_large_request_gets_room_although_watches_fill_the_budget()
    {
        Open("watches", 85);
        var first = _budget.Reserve(Open("one", 0), Megabyte);
        var second = _budget.Reserve(Open("other", 0), Megabyte);
        _budget.Expedite(second);
        Assert.Equal((true, false), (first.Task.IsCompleted, second.Task.IsCompleted));

        first.Account.Dispose();

        Assert.True(second.Task.IsCompleted);
    }

    [Fact]
    public void Client_that_stops_within_a_large_request_loses_its_room_only_if_others_wait()
    {
        var stalled = Open("stalled", 0);
        Assert.True(_budget.TryReserve(stalled, 22 * Megabyte));
        stalled.Update(0, MemoryAccount.Step);
        stalled.Receiving.Begin();
        Check(100);
        Assert.Empty(_disconnected);

        var waiting = _budget.Reserve(Open("stalled", 0), Megabyte);
        Check(1);

        Assert.Equal([("stalled", DisconnectCause.Stalled)], _disconnected);
        Assert.True(waiting.Task.IsCompleted);
    }

    [Fact]
    public void Closed_connection_holds_nothing()
    {
        var account = Open("one", 50);
        Check(1);
        account.Dispose();
        account.Update(200 * Megabyte);
        Assert.Equal((0, 50 * Megabyte, 0), (_budget.Used, _budget.TakePeak(), _budget.TakePeak()));
    }

    [Fact]
    public void Silo_is_not_idle_while_a_client_has_bytes_in_transit()
    {
        var time = new ManualTimeProvider();
        var account = Open("reader", megabytes: 1);
        Assert.True(BecomesIdle(out var activity));

        account.Update(Megabyte, transit: Megabyte);
        Assert.True(activity.IsCancellationRequested);
        Assert.False(BecomesIdle(out _));

        account.Update(Megabyte);
        Assert.True(BecomesIdle(out _));

        bool BecomesIdle(out CancellationToken next)
        {
            _replica.Idle.IsIdle(time, out _);
            time.Advance(IdleDetector.QuietTime);
            Check(1);
            return _replica.Idle.IsIdle(time, out next);
        }
    }

    private void Check(int times)
    {
        for (int i = 0; i < times; i++)
            _budget.Check(treeUse: 0);
    }

    private MemoryAccount Open(string principal, int megabytes, int backlog = 0)
    {
        var account = new MemoryAccount(
            _budget, principal, new Holder(backlog * Megabyte, cause => _disconnected.Add((principal, cause))));
        account.Update(megabytes * Megabyte);
        return account;
    }

    private sealed class Holder(long backlog, Action<DisconnectCause> disconnected) : IMemoryHolder
    {
        public long MeasureBacklog() => backlog;

        public void Disconnect(DisconnectCause cause, long bytes) => disconnected(cause);
    }
}
