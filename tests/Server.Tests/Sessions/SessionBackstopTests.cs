using System.Diagnostics;
using Coordination.Engine.Requests;
using Coordination.Grains.Messages;
using Coordination.Grains.Sessions;
using Coordination.Grains.Setup;
using Coordination.Protocol;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Server.Tests.Replicas.Sessions;

namespace Coordination.Server.Tests.Sessions;

/// <summary>The reminder of a session makes sure that a silo owns it.</summary>
public sealed partial class SessionBackstopTests : IAsyncLifetime
{
    private static readonly TimeSpan _period = TimeSpan.FromSeconds(30);

    private readonly TempFolder _folder = new();
    private readonly ManualTimeProvider _time = new();
    private SiloInProcess _silo = null!;
    private FaultyLog _log = null!;

    public enum Stage
    {
        OpenedWithoutGrain,
        Activated,
        RegisteredByItsSilo,
        Opened,
        RegisteringReminder,
        WithReminder,
        Attached,
        RemovingReminder,
    }

    public static TheoryData<Stage> Stages => [.. Enum.GetValues<Stage>()];

    public async ValueTask InitializeAsync() => await StartAsync(adopts: true);

    public async ValueTask DisposeAsync()
    {
        await _silo.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Short_session_has_no_reminder()
    {
        var ticket = await _silo.OpenSessionAsync(1);
        _time.Advance(_period / 2);
        Assert.Equal(0, _silo.CountReminders());
        await _silo.Session(1).CloseAsync(ticket.AttachZxid);
        await ExpectNothingLeftAsync();

        // The first session's reminder would be due before that of a later session.
        await _silo.OpenSessionAsync(2);
        await PassUntilAsync(reminders: 1);
        await PassUntilTickAsync(2);
        Assert.Equal(1, _silo.Reminders.Registrations);
        Assert.Equal(0, _silo.Reminders.Lookups);
    }

    [Fact]
    public async Task Session_without_a_grain_gets_none_for_its_end()
    {
        var (closed, silent) = (await OpenWithoutGrainAsync(1), await OpenWithoutGrainAsync(2));
        int calls = 0;
        _silo.Readiness.Grains = FactoryProxy.Of<Orleans.IGrainFactory>(id =>
        {
            calls++;
            return _silo.Session(id);
        });

        await _silo.Sessions.CloseAsync(1, closed.AttachZxid);
        Assert.True(await _silo.Sessions.ExpireAsync(2, silent.AttachZxid));

        Assert.Empty(_silo.Replica.State.Sessions);
        Assert.Equal(0, calls);
    }

    [Fact]
    public async Task Session_gets_its_grain_and_reminder_when_it_is_attached()
    {
        var opened = await OpenWithoutGrainAsync(1);
        var attached = await _silo.Sessions.AttachAsync(1, opened.Password, new SessionOpening(10_000));
        await PassUntilAsync(reminders: 1);
        await ZnodeAssert.FailsAsync(ErrorCode.SessionMoved, () => _silo.Sessions.CloseAsync(1, opened.AttachZxid));
        await _silo.Sessions.CloseAsync(1, attached!.AttachZxid);
        Assert.Equal(0, _silo.CountReminders());
    }

    [Fact]
    public async Task Close_removes_a_reminder_whose_registration_seemed_to_fail()
    {
        var ticket = await LiveUntilAsync(Stage.RegisteringReminder);
        await _silo.Sessions.CloseAsync(1, ticket.AttachZxid);
        Assert.Equal(0, _silo.CountReminders());
    }

    /// <remarks>A session's grain does nothing when it is deactivated, so a stop leaves the same as a kill.</remarks>
    [Theory]
    [MemberData(nameof(Stages))]
    public async Task Session_expires_and_leaves_no_reminder_whenever_its_silo_ends(Stage stage)
    {
        await LiveUntilAsync(stage);

        await RestartAsync(adopts: true);
        for (int tick = 0; tick < 6; tick++)
        {
            _time.Advance(TimeSpan.FromSeconds(2));
            foreach (var silent in _silo.Tracker.Advance())
                Assert.True(await _silo.Sessions.ExpireAsync(silent.Id, silent.AttachZxid));
        }

        Assert.Empty(_silo.Replica.State.Sessions);
        Assert.Null(await _silo.Znode("/e").ExistsAsync());
        await PassPeriodsUntilAsync(() => _silo.CountReminders() == 0, "the reminder remains");
    }

    [Fact]
    public async Task Long_session_has_reminder_until_closed()
    {
        var ticket = await _silo.OpenSessionAsync(1);
        await _silo.OpenSessionAsync(2);
        await PassUntilAsync(reminders: 2);
        ticket = (await _silo.Session(1).AttachAsync(ticket.Password, new SessionOpening(5_000)))!;
        for (int i = 0; i < 3; i++)
            await PassUntilTickAsync(1, 2);
        Assert.Equal(2, _silo.CountReminders());

        await _silo.Session(1).CloseAsync(ticket.AttachZxid);
        Assert.Equal(1, _silo.CountReminders());
        Assert.True(await _silo.Session(2).ExpireAsync(_silo.Replica.State.Sessions[2].AttachZxid));
        Assert.Equal(0, _silo.CountReminders());
    }

    [Fact]
    public async Task Reminder_of_closed_session_removes_itself()
    {
        await _silo.OpenSessionAsync(1);
        await PassUntilAsync(reminders: 1);
        await _silo.Writer.WriteAsync(Caller.Service, new CloseSessionOperation(1, null));
        await PassPeriodsUntilAsync(() => _silo.CountReminders() == 0, "the reminder remains");
    }

    [Fact]
    public async Task Reminder_adopts_session_without_owner()
    {
        var ticket = await _silo.OpenSessionAsync(1, 10_000);
        await _silo.Znode("/e").CreateAsync(new ZnodeCreation([], CreateMode.Ephemeral), ticket);
        await PassUntilAsync(reminders: 1);
        await RestartAsync(adopts: false);
        Assert.Null(_silo.Tracker.Find(1));
        Assert.Equal(1, _silo.CountReminders());

        await PassPeriodsUntilAsync(() => _silo.Tracker.Find(1) is not null, "the session is not adopted");
        Assert.Equal(ticket.AttachZxid, _silo.Tracker.Find(1)!.AttachZxid);
        // It has its full timeout, and expires at the next tick after it.
        int ticks = 0;
        for (; _silo.Tracker.Advance().Count == 0; ticks++)
            _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(6, ticks);
        Assert.True(await _silo.Session(1).ExpireAsync(ticket.AttachZxid));
        Assert.Equal(0, _silo.CountReminders());
        Assert.Null(await _silo.Znode("/e").ExistsAsync());
    }

    [Fact]
    public async Task Reminder_ignores_session_with_owner()
    {
        var ticket = await _silo.OpenSessionAsync(1, 10_000);
        await PassUntilAsync(reminders: 1);
        await RestartAsync(adopts: true);
        var connection = new Connection { HasWritesInFlight = true };
        Assert.NotNull(_silo.Tracker.Bind(1, ticket.AttachZxid, connection));
        var owned = _silo.Tracker.Find(1);
        for (int i = 0; i < 5; i++)
        {
            await PassUntilTickAsync(1);
            Assert.Same(owned, _silo.Tracker.Find(1));
            Assert.Empty(_silo.Tracker.Advance());
        }
        Assert.Equal((0, 0), (connection.Moved, connection.Closed));
        Assert.Equal(1, _silo.CountReminders());
    }

    private Task<SessionTicket> OpenWithoutGrainAsync(long id) => _silo.Sessions.OpenAsync(id, new SessionOpening(10_000));

    private async Task<SessionTicket> LiveUntilAsync(Stage stage)
    {
        var ticket = await (stage < Stage.Opened ? OpenWithoutGrainAsync(1) : _silo.OpenSessionAsync(1));
        await _silo.Znode("/e").CreateAsync(new ZnodeCreation([], CreateMode.Ephemeral), ticket);
        if (stage is Stage.Activated or Stage.RegisteredByItsSilo)
            await KeepAfterAsync(SessionKeeper.GrainAge);
        if (stage == Stage.RegisteredByItsSilo)
            await KeepAfterAsync(_period - SessionKeeper.GrainAge);
        _silo.Reminders.LosesResponses = stage == Stage.RegisteringReminder;
        if (stage >= Stage.RegisteringReminder)
            await PassUntilAsync(reminders: 1);
        if (stage >= Stage.Attached)
            ticket = (await _silo.Sessions.AttachAsync(1, ticket.Password, new SessionOpening(10_000)))!;
        if (stage == Stage.RemovingReminder)
            await _silo.Writer.WriteAsync(Caller.Service, new CloseSessionOperation(1, null));
        return ticket;
    }

    private async Task PassUntilAsync(int reminders)
    {
        _time.Advance(_period);
        await Wait.UntilAsync(() => _silo.CountReminders() == reminders, $"there are {reminders} reminders");
    }

    private Task PassUntilTickAsync(params long[] sessions)
    {
        var grains = sessions.Select(id => Orleans.GrainExtensions.GetGrainId(_silo.Session(id)));
        var before = grains.ToDictionary(static grain => grain, _silo.Reminders.TicksOf);
        return PassPeriodsUntilAsync(
            () => before.All(ticks => _silo.Reminders.TicksOf(ticks.Key) > ticks.Value), "the reminder does not tick");
    }

    // Orleans may set the timer of the reminder after the clock has advanced, and then waits for the next period.
    private async Task PassPeriodsUntilAsync(Func<bool> hasFired, string failure)
    {
        for (int period = 0; !hasFired(); period++)
        {
            Assert.True(period < 10, failure);
            _time.Advance(_period);
            for (var waited = Stopwatch.StartNew(); !hasFired() && waited.Elapsed < TimeSpan.FromSeconds(5);)
                await Task.Delay(1);
        }
    }

    private async Task StartAsync(bool adopts) => _silo = await SiloInProcess.StartAsync(
        _folder.Path,
        new SiloSettings
        {
            Time = _time,
            AdoptsSessions = adopts,
            Grains = new GrainOptions { SessionReminderPeriod = _period },
            WrapLog = log => _log = new FaultyLog(log),
        });

    private async Task RestartAsync(bool adopts)
    {
        await _silo.DisposeAsync();
        await StartAsync(adopts);
    }
}
