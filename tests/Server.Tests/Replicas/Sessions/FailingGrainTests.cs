using Coordination.Engine.Security;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server.Sessions;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Server.Tests.Replicas.Sessions;

/// <summary>Each call that a ZooKeeper client or the expiry makes to a grain, with each kind of failure.</summary>
public sealed class FailingGrainTests : IDisposable
{
    private static readonly SessionOpening _opening = new(10_000);

    private readonly TempFolder _folder = new();
    private readonly ManualTimeProvider _time = new();
    private readonly SemaphoreSlim _turn = new(1);
    private long _lastId;

    public enum Failure
    {
        NoReference,
        Throws,
        Faults,
        IsCancelled,
        TimesOut,
        Hangs,
        SiloCannotWrite,
    }

    public void Dispose()
    {
        _folder.Dispose();
        _turn.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Session_is_opened_attached_closed_and_expired_without_its_grain(bool isShared)
    {
        await using var silo = await StartAsync(log => isShared ? new LogWithAppendLock(log, _turn) : log);
        // The grain of a standalone silo has the same log as its caller.
        foreach (var failure in Enum.GetValues<Failure>().Where(failure => isShared || failure != Failure.SiloCannotWrite))
        {
            var calls = CallsOf(silo, WriterOf(silo), _ => failure == Failure.NoReference
                ? throw new InvalidOperationException()
                : new FailingSession(failure));
            var sessions = silo.Replica.State.Sessions;

            var opened = await CompleteAsync(calls.OpenAsync(++_lastId, _opening));
            var attached = await CompleteAsync(calls.AttachAsync(opened.SessionId, opened.Password, _opening));
            Assert.Equal(attached!.AttachZxid, Assert.Single(sessions.Values).AttachZxid);
            var closing = calls.CloseAsync(attached.SessionId, attached.AttachZxid);
            await CompleteAsync(closing.ContinueWith(static closed => closed.IsCompletedSuccessfully, TaskScheduler.Default));
            await closing;
            Assert.Empty(sessions);

            var silent = await CompleteAsync(calls.OpenAsync(++_lastId, _opening));
            Assert.True(await CompleteAsync(calls.ExpireAsync(silent.SessionId, silent.AttachZxid)));
            Assert.Empty(sessions);
        }
    }

    [Fact]
    public async Task New_session_does_not_wait_for_a_grain()
    {
        await using var silo = await StartAsync(static log => log);
        var calls = CallsOf(silo, WriterOf(silo), static _ => new FailingSession(Failure.Hangs));

        // The clock stands still, so a call with a delay would never complete.
        await Wait.ForAsync(calls.OpenAsync(1, _opening));
    }

    [Fact]
    public async Task Crowd_attaches_and_closes_without_grains()
    {
        await using var silo = await StartAsync(static log => log);
        var calls = CallsOf(silo, WriterOf(silo), static _ => new FailingSession(Failure.Hangs));
        var opened = await calls.OpenAsync(1, _opening);
        for (long other = 2; other < 50; other++)
            _ = calls.AttachAsync(other, opened.Password, _opening);

        var attached = await Wait.ForAsync(calls.AttachAsync(1, opened.Password, _opening));
        await Wait.ForAsync(calls.CloseAsync(1, attached!.AttachZxid));

        Assert.Empty(silo.Replica.State.Sessions);
    }

    [Fact]
    public async Task Slow_disk_causes_no_second_attachment()
    {
        FaultyLog slow = null!;
        await using var silo = await StartAsync(log => slow = new FaultyLog(log));
        var writer = WriterOf(silo);
        var opened = await writer.OpenAsync(1, _opening);
        var grain = new FailingSession(Failure.Hangs) { Attach = () => writer.AttachAsync(1, opened.Password, _opening) };
        var flush = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        slow.Before = () => flush.Task;

        var attaching = CallsOf(silo, writer, _ => grain).AttachAsync(1, opened.Password, _opening);
        for (int second = 0; second < 5; second++)
        {
            await Wait.UntilAsync(() => _time.IsAnySetTo(TimeSpan.FromSeconds(1)), "the call waits for the grain");
            _time.Advance(TimeSpan.FromSeconds(1));
        }
        flush.SetResult();

        Assert.Equal(opened.AttachZxid + 1, (await Wait.ForAsync(attaching))!.AttachZxid);
    }

    private static SessionWriter WriterOf(SiloInProcess silo) => new(
        silo.Writer, silo.Replica, new SessionLimits(TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(40)),
        new TicketSigner(new byte[32]), DigestAlgorithm.Sha1, silo.Tracker);

    private Task<SiloInProcess> StartAsync(Func<ILog, ILog> wrap) =>
        SiloInProcess.StartAsync(_folder.Path, new SiloSettings { WrapLog = wrap });

    private SessionCalls CallsOf(SiloInProcess silo, SessionWriter writer, Func<long, ISessionGrain> grainOf) => new(
        writer, silo.Log, new LogTailReader(silo.Log, silo.Replica, silo.Pipeline, TimeProvider.System), silo.Replica, _time,
        new GrainReadiness { Grains = FactoryProxy.Of<Orleans.IGrainFactory>(id => grainOf(id)) }, silo.Tracker,
        NullLogger<SessionCalls>.Instance);

    // One second is the grain's timeout.
    private Task<T> CompleteAsync<T>(Task<T> call)
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        return Wait.ForAsync(call);
    }

    private sealed class FailingSession(Failure failure) : ISessionGrain
    {
        public Func<Task<SessionTicket?>>? Attach { get; init; }

        public Task<SessionTicket> OpenAsync(SessionOpening opening) => FailAsync<SessionTicket>();

        public Task<SessionTicket?> AttachAsync(byte[] password, SessionOpening opening) =>
            Attach?.Invoke() ?? FailAsync<SessionTicket?>();

        public Task<bool> PingAsync(long attachZxid) => FailAsync<bool>();

        public Task CloseAsync(long attachZxid) => FailAsync<bool>();

        public Task<bool> ExpireAsync(long attachZxid) => FailAsync<bool>();

        private Task<T> FailAsync<T>() => failure switch
        {
            Failure.Faults => Task.FromException<T>(new ArgumentException("the grain cannot be activated")),
            Failure.IsCancelled => Task.FromCanceled<T>(new CancellationToken(canceled: true)),
            Failure.TimesOut => Task.FromException<T>(new TimeoutException()),
            Failure.SiloCannotWrite => Task.FromException<T>(new ZnodeException(ErrorCode.SystemError, "session")),
            Failure.Hangs => new TaskCompletionSource<T>().Task,
            _ => throw new NotSupportedException(),
        };
    }
}
