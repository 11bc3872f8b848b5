using System.Diagnostics;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server.Background;
using Coordination.Server.Sessions;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Server.Tests.Replicas.Sessions;

/// <summary>A silo whose sessions expire by the system clock.</summary>
public sealed class SessionExpiryTests : IAsyncLifetime
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(1);

    private readonly TempFolder _folder = new();
    private FaultyLog _log = null!;
    private SiloInProcess _silo = null!;

    public async ValueTask InitializeAsync() => _silo = await SiloInProcess.StartAsync(_folder.Path, new SiloSettings
    {
        TickTime = TimeSpan.FromMilliseconds(100),
        MinTimeout = TimeSpan.FromMilliseconds(100),
        ExpiresSessions = true,
        WrapLog = log => _log = new FaultyLog(log),
    });

    public async ValueTask DisposeAsync()
    {
        await _silo.DisposeAsync();
        _folder.Dispose();
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Silent_session_expires_after_timeout_and_not_before()
    {
        long id = 0;
        await Timing.RepeatOnceAsync(() => KeepAliveThenExpireAsync(++id));
        Assert.Null(await _silo.Znode($"/e{id}").ExistsAsync());
        Assert.Equal(0, _silo.Tracker.Count);
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Many_silent_sessions_all_expire()
    {
        await Task.WhenAll(Enumerable.Range(1, 1000).Select(i => _silo.OpenSessionAsync(i, 200)));
        await Wait.UntilAsync(
            () => _silo.Tracker.Count == 0 && _silo.Replica.State.Sessions.Count == 0, "the sessions are closed");
    }

    [Fact]
    public async Task Failed_expiry_is_retried()
    {
        int appends = _log.Appends;
        // Only the opening is checked, because the session may expire before the next statement.
        _log.Fail(AppendFault.None);
        _log.Default = AppendFault.Unavailable;
        await _silo.OpenSessionAsync(1, 200);
        await Wait.UntilAsync(() => _log.Appends > appends + 2, "the call is retried");
        Assert.True(_silo.Replica.State.Sessions.ContainsKey(1));
        _log.Default = AppendFault.None;
        await Wait.UntilAsync(() => !_silo.Replica.State.Sessions.ContainsKey(1), "the session is closed");
    }

    // The host stops the grains first, while sessions still expire.
    [Fact]
    public async Task Expiry_continues_after_grains_have_stopped()
    {
        await using var stopped = await SiloInProcess.StartAsync(
            _folder.Combine("other"), new SiloSettings { MinTimeout = TimeSpan.FromMilliseconds(50) });
        await stopped.OpenSessionAsync(1, 50);
        var sessions = stopped.Sessions;
        var grains = stopped.Grains;
        int attempts = 0;
        stopped.Readiness.Grains = FactoryProxy.Of<Orleans.IGrainFactory>(id =>
        {
            Interlocked.Increment(ref attempts);
            return grains.GetGrain<ISessionGrain>(id);
        });
        var tick = TimeSpan.FromMilliseconds(20);
        var tracker = new SessionTracker(
            stopped.Replica.Identity, tick, new ServingPermission(tick, TimeProvider.System));
        var session = stopped.Replica.State.Sessions[1];
        await stopped.DisposeAsync();

        tracker.SessionAttached(session);
        var expiry = new SessionExpiry(
            tracker, sessions, TimeProvider.System, NullLogger<SessionExpiry>.Instance, new BackgroundTasks(TimeProvider.System));
        using var stopping = new CancellationTokenSource();
        var running = expiry.RunAsync(stopping.Token);
        await Wait.UntilAsync(() => Volatile.Read(ref attempts) > 1 || running.IsCompleted, "the expiry is repeated");
        Assert.False(running.IsCompleted);
        await stopping.CancelAsync();
        await Wait.ForAsync(running);
    }

    private async Task KeepAliveThenExpireAsync(long id)
    {
        var heard = Stopwatch.StartNew();
        var ticket = await _silo.OpenSessionAsync(id, (int)_timeout.TotalMilliseconds);
        try
        {
            await _silo.Znode($"/e{id}").CreateAsync(new ZnodeCreation([], CreateMode.Ephemeral), ticket);
        }
        catch (ZnodeException failure) when (failure.Code == ErrorCode.SessionExpired)
        {
            ExpectAlive(false);
        }
        for (var alive = Stopwatch.StartNew(); alive.Elapsed < 2 * _timeout;)
        {
            await Task.Delay(20);
            var asked = Stopwatch.StartNew();
            ExpectAlive(await _silo.Session(id).PingAsync(ticket.AttachZxid));
            heard = asked;
        }
        await Wait.UntilAsync(() => !_silo.Replica.State.Sessions.ContainsKey(id), "the session is closed");
        Assert.True(heard.Elapsed >= _timeout, "it was closed before its timeout");

        // The session may end only if the test was too slow to ping.
        void ExpectAlive(bool isAlive)
        {
            if (!isAlive)
                Timing.ExpectAtMost(heard.Elapsed, _timeout);
            Assert.True(isAlive, "it was closed although it was heard");
        }
    }
}
