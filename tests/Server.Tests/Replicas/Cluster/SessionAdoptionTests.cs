using Coordination.Server.Background;
using Coordination.Server.Cluster;
using Coordination.Server.Sessions;
using Coordination.Server.Tests.Replicas.Sessions;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Server.Tests.Replicas.Cluster;

/// <summary>Adoption of the sessions of dead silos while clients reconnect and close others.</summary>
public sealed class SessionAdoptionTests
{
    private const int Timeout = 10_000;
    private const int Many = 3000;

    private readonly Guid _self = Guid.NewGuid(), _living = Guid.NewGuid(), _gone = Guid.NewGuid();
    private readonly SessionTracker _tracker;
    private readonly SessionState _sessions;
    private readonly Replica _replica;
    private readonly SessionAdoption _adoption;
    private readonly SteppedContext _context = new();

    public SessionAdoptionTests()
    {
        var tick = TimeSpan.FromSeconds(2);
        _tracker = new SessionTracker(_self, tick, new ServingPermission(tick, new ManualTimeProvider()));
        _sessions = new SessionState(_tracker);
        _replica = new Replica(_self, _sessions.State, default);
        _adoption = new SessionAdoption(
            _replica, _tracker, NullLogger.Instance, new BackgroundTasks(TimeProvider.System).Get("adoption"));
    }

    [Fact]
    public void FindOwners_returns_silos_until_their_sessions_are_adopted()
    {
        Assert.Empty(_adoption.FindOwners());
        Open(1, _self);
        Open(2, _living);
        Open(3, _gone);
        Assert.Equal([_living, _gone], _adoption.FindOwners().Keys);
        AdoptGone();
        Assert.Equal([_living], _adoption.FindOwners().Keys);
        Assert.Equal([1L, 3], Answered());
        _sessions.Close(3);
        Assert.Equal([_living], _adoption.FindOwners().Keys);
    }

    // The last rows of a silo may be read after it was declared dead.
    [Fact]
    public void Late_attachment_to_dead_silo_is_adopted()
    {
        Open(1, _gone);
        Open(2, _living);
        AdoptGone();
        long attached = _sessions.Attach(2, Timeout, _gone).AttachZxid;
        Assert.Equal([1L], Answered());
        AdoptGone();
        Assert.Equal(attached, _tracker.Find(2)!.AttachZxid);
        Assert.Empty(_adoption.FindOwners());

        // Without sessions, the silo is forgotten.
        _sessions.Close(1);
        _sessions.Close(2);
        Assert.Empty(_adoption.FindOwners());
        Open(3, _gone);
        AdoptGone();
        Assert.Equal([3L], Answered());
    }

    // The attachment removes the session from the silo that had adopted it.
    [Fact]
    public void Repeated_attachment_to_dead_silo_is_adopted_again()
    {
        Open(1, _gone);
        Open(2, _gone);
        AdoptGone();
        long attached = _sessions.Attach(1, Timeout, _gone).AttachZxid;
        Assert.Equal([2L], Answered());
        AdoptGone();
        Assert.Equal(attached, _tracker.Find(1)!.AttachZxid);
    }

    [Fact]
    public void Adoption_handles_sessions_that_change_between_steps()
    {
        for (long id = 1; id <= Many; id++)
            Open(id, id % 3 == 0 ? _living : _gone);
        var random = new Random(1);
        var adopting = StartToAdopt();
        int pieces = 0;
        for (int before = _tracker.Count; _context.RunNext(); before = _tracker.Count)
        {
            pieces++;
            Assert.InRange(_tracker.Count - before, 0, 256);
            for (int i = 0; i < 20; i++)
                Change(random.NextInt64(1, Many + 1), random.Next(5));
            Open(Many + pieces, _gone);
        }
        Assert.True(adopting.IsCompletedSuccessfully);
        Assert.InRange(pieces, Many * 2 / 3 / 256, Many);
        Assert.Empty(Attached(_living).Intersect(Answered()));
        // Except for sessions that were attached meanwhile.
        AdoptGone();
        Assert.Equal(Attached(_self).Concat(Attached(_gone)).Order(), Answered());
        Assert.All(Answered(), id => Assert.Equal(_sessions.State.Sessions[id].AttachZxid, _tracker.Find(id)!.AttachZxid));
        Assert.Equal([_living], _adoption.FindOwners().Keys);
    }

    [Fact]
    public async Task Cancelled_adoption_can_be_repeated()
    {
        for (long id = 1; id <= Many; id++)
            Open(id, _gone);
        using var ending = new CancellationTokenSource();
        var adopting = StartToAdopt(ending.Token);
        Assert.True(_context.RunNext());
        ending.Cancel();
        while (_context.RunNext())
            continue;
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => adopting);
        Assert.InRange(_tracker.Count, 1, Many - 1);
        AdoptGone();
        Assert.Equal(Many, _tracker.Count);
    }

    private void Change(long id, int way)
    {
        if (!_sessions.State.Sessions.ContainsKey(id))
            return;
        if (way == 0)
            _sessions.Close(id);
        else
            _sessions.Attach(id, Timeout, way == 1 ? _self : way == 2 ? _living : _gone);
    }

    private void AdoptGone()
    {
        var adopting = StartToAdopt();
        while (_context.RunNext())
            continue;
        Assert.True(adopting.IsCompletedSuccessfully);
    }

    private Task StartToAdopt(CancellationToken cancellationToken = default)
    {
        var owners = _adoption.FindOwners();
        owners.Remove(_living);
        return _context.Start(() => _adoption.AdoptAsync(owners, cancellationToken));
    }

    private void Open(long id, Guid silo) => _sessions.Open(id, Timeout, silo);

    private long[] Answered() => [.. _tracker.Expiries.Select(static session => session.Key).Order()];

    private IEnumerable<long> Attached(Guid silo) =>
        _sessions.State.Sessions.Values.Where(session => session.Silo == silo).Select(session => session.Id);
}
