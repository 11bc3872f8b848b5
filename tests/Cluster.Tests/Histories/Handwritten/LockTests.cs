using Coordination.Cluster.Tests.Histories.Clients;
using Coordination.Cluster.Tests.Histories.Promises;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Handwritten;

/// <summary>Histories in which one client holds the lock and another one waits for it.</summary>
public sealed class LockTests
{
    private readonly HandwrittenRun _run = new();
    private readonly HandwrittenClient _holder;
    private readonly HandwrittenClient _waiter;
    private readonly string _held;

    public LockTests()
    {
        _holder = _run.Open("/h", LockRecipe.Root);
        _waiter = _run.Open();
        _held = _holder.Do(new CreateRequest($"{LockRecipe.Root}/z-", "", CreateMode.EphemeralSequential)).Response!.Path!;
        _waiter.Do(new CreateRequest($"{LockRecipe.Root}/a-", "", CreateMode.EphemeralSequential));
        _holder.Read(ReadKind.Children, LockRecipe.Root);
        _waiter.Read(ReadKind.Children, LockRecipe.Root);
    }

    [Fact]
    public void Lock_passes_on_after_its_release()
    {
        _holder.Do(new DeleteRequest(_held));
        _waiter.Read(ReadKind.Children, LockRecipe.Root);
        _run.AssertValid();
        Assert.Equal(2, LocksHaveOneHolder.Holds(_run.History).Count());
    }

    [Fact]
    public void Lock_passes_on_after_the_timeout_of_its_holder()
    {
        _run.Wait(_holder.Session.Timeout / 2);
        _waiter.Ping();
        _run.Wait(_holder.Session.Timeout / 2);
        _run.AppendClosing(_holder.Session.Id, _held);
        _waiter.Read(ReadKind.Children, LockRecipe.Root);
        _run.AssertValid();
        Assert.Equal(2, LocksHaveOneHolder.Holds(_run.History).Count());
    }

    [Fact]
    public void Lock_passes_on_while_its_holder_is_connected()
    {
        _run.AppendClosing(_holder.Session.Id, _held);
        _waiter.Read(ReadKind.Children, LockRecipe.Root);
        _run.AssertViolates<LocksHaveOneHolder>();
    }
}
