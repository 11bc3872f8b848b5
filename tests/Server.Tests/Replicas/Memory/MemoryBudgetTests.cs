using Coordination.Server.Memory;

namespace Coordination.Server.Tests.Replicas.Memory;

public sealed class MemoryBudgetTests
{
    private const long Megabyte = 1 << 20;

    private readonly ManualTimeProvider _time = new();
    private readonly List<string> _disconnected = [];
    private readonly MemoryBudget _budget;

    public MemoryBudgetTests() => _budget = new MemoryBudget(90 * Megabyte, _time);

    [Fact]
    public void Largest_consumer_is_slowed_down_and_then_disconnected()
    {
        var (small, large) = (Open("small", 10), Open("large", 45));
        Assert.False(large.IsSlowed);

        _time.Advance(TimeSpan.FromSeconds(1));
        large.Update(70 * Megabyte);
        Assert.Equal((false, true), (small.IsSlowed, large.IsSlowed));
        Assert.Empty(_disconnected);

        small.Update(21 * Megabyte);
        Assert.Equal(["large"], _disconnected);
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
        Assert.Equal(["many"], _disconnected.Distinct());
    }

    [Fact]
    public void Closed_connection_holds_nothing()
    {
        var account = Open("one", 50);
        account.Dispose();
        account.Update(200 * Megabyte);
        Assert.Equal((0, 50 * Megabyte, 0), (_budget.Used, _budget.TakePeak(), _budget.TakePeak()));
    }

    private MemoryAccount Open(string principal, int megabytes)
    {
        var account = new MemoryAccount(_budget, principal, _ => _disconnected.Add(principal));
        account.Update(megabytes * Megabyte);
        return account;
    }
}
