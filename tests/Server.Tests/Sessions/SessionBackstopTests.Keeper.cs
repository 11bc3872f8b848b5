using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Grains.Sessions;
using Coordination.Grains.Setup;
using Coordination.Server.Background;
using Orleans;

namespace Coordination.Server.Tests.Sessions;

// The sessions of ZooKeeper clients, which get their grains and reminders from the SessionKeeper.
public sealed partial class SessionBackstopTests
{
    private static readonly TimeSpan s_moment = TimeSpan.FromMilliseconds(1);

    [Fact]
    public async Task Lasting_session_gets_its_grain_and_then_one_reminder()
    {
        var ticket = await OpenWithoutGrainAsync(1);
        long heard = _silo.Tracker.Find(1)!.LastHeard;

        await KeepAfterAsync(SessionKeeper.GrainAge - s_moment);
        Assert.False(await HasGrainAsync(1));
        await KeepAfterAsync(s_moment);
        Assert.True(await HasGrainAsync(1));
        await KeepAfterAsync(_period - SessionKeeper.GrainAge - s_moment);
        Assert.Equal(0, _silo.CountReminders());
        await KeepAfterAsync(s_moment);
        Assert.Equal(1, _silo.CountReminders());
        await KeepAfterAsync(_period);
        Assert.Equal(1, _silo.Reminders.Registrations);
        Assert.Equal(heard, _silo.Tracker.Find(1)!.LastHeard);

        await _silo.Sessions.CloseAsync(1, ticket.AttachZxid);
        await ExpectNothingLeftAsync();
    }

    [Fact]
    public async Task Close_before_the_first_period_does_not_read_the_table()
    {
        var ticket = await OpenWithoutGrainAsync(1);
        await KeepAfterAsync(SessionKeeper.GrainAge);

        await _silo.Sessions.CloseAsync(1, ticket.AttachZxid);

        await ExpectNothingLeftAsync();
        Assert.Equal(0, _silo.Reminders.Lookups);
    }

    [Fact]
    public async Task Grain_of_a_young_session_can_be_called()
    {
        var (first, second) = (await OpenWithoutGrainAsync(1), await OpenWithoutGrainAsync(2));

        Assert.True(await _silo.Session(1).PingAsync(first.AttachZxid));
        await _silo.Session(1).CloseAsync(first.AttachZxid);
        var attached = await _silo.Session(2).AttachAsync(second.Password, new SessionOpening(10_000));

        Assert.Equal(attached!.AttachZxid, Assert.Single(_silo.Replica.State.Sessions.Values).AttachZxid);
    }

    [Fact]
    public async Task Activation_during_a_direct_close_leaves_nothing()
    {
        var ticket = await OpenWithoutGrainAsync(1);
        var flush = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _log.Before = () => flush.Task;
        var closing = _silo.Sessions.CloseAsync(1, ticket.AttachZxid);

        await KeepAfterAsync(SessionKeeper.GrainAge);
        Assert.True(await HasGrainAsync(1));
        flush.SetResult();
        await Wait.ForAsync(closing);
        _time.Advance(_period);

        await ExpectNothingLeftAsync();
        Assert.Equal(0, _silo.Reminders.Registrations);
    }

    [Theory]
    [InlineData(SessionGrain.ActivateRequest)]
    [InlineData(SessionGrain.RegisterRequest)]
    public async Task Request_that_arrives_after_the_close_leaves_nothing(string request)
    {
        var ticket = await OpenWithoutGrainAsync(1);
        await _silo.Sessions.CloseAsync(1, ticket.AttachZxid);

        await _silo.Session(1).AsReference<IRemindable>().ReceiveReminder(request, default);

        await ExpectNothingLeftAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Close_during_the_registration_leaves_nothing(bool bypassesGrain)
    {
        var ticket = await OpenWithoutGrainAsync(1);
        var table = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _silo.Reminders.BeforeRegistration = () => table.Task;
        var keeping = KeepAfterAsync(_period);
        await Wait.UntilAsync(() => _silo.Reminders.Registrations == 1);

        if (bypassesGrain)
            _silo.Readiness.Grains = null;
        var closing = _silo.Sessions.CloseAsync(1, ticket.AttachZxid);
        await (bypassesGrain ? Wait.ForAsync(closing) : Wait.AssertPendingAsync(closing));
        table.SetResult();
        await Wait.ForAsync(Task.WhenAll(keeping, closing));

        if (bypassesGrain)
            await PassPeriodsUntilAsync(() => _silo.CountReminders() == 0, "the reminder remains");
        await ExpectNothingLeftAsync();
    }

    [Fact]
    public async Task Failed_registration_is_repeated()
    {
        await OpenWithoutGrainAsync(1);
        _silo.Reminders.BeforeRegistration = static () => throw new IOException("the table is down");
        await KeepAfterAsync(_period);
        Assert.Equal(0, _silo.CountReminders());

        _silo.Reminders.BeforeRegistration = static () => Task.CompletedTask;
        await KeepAfterAsync(TimeSpan.Zero);

        Assert.Equal(1, _silo.CountReminders());
    }

    [Fact]
    public async Task Session_of_a_dead_silo_gets_its_reminder_after_a_direct_attachment()
    {
        var ticket = await OpenWithoutGrainAsync(1);
        await RestartAsync(adopts: true);
        await KeepAfterAsync(_period);
        Assert.False(await HasGrainAsync(1));

        _silo.Readiness.Grains = null;
        await _silo.Sessions.AttachAsync(1, ticket.Password, new SessionOpening(10_000));
        await KeepAfterAsync(TimeSpan.Zero);

        Assert.Equal(1, _silo.CountReminders());
    }

    [Fact]
    public async Task Crowd_gets_its_reminders_in_paced_batches()
    {
        const int Crowd = 10 * SessionKeeper.MaxCalls;
        await Task.WhenAll(Enumerable.Range(1, Crowd).Select(id => OpenWithoutGrainAsync(id)));
        _time.Advance(_period);
        var pace = new ManualTimeProvider();
        using var keeper = NewKeeper(pace);

        var round = keeper.RunRoundAsync(default);
        for (int done = SessionKeeper.MaxCalls; done <= Crowd; done += SessionKeeper.MaxCalls)
        {
            await Wait.UntilAsync(() => pace.IsAnySetTo(SessionKeeper.Pause));
            Assert.Equal(done, _silo.CountReminders());
            pace.Advance(SessionKeeper.Pause);
        }

        await Wait.ForAsync(round);
    }

    private SessionKeeper NewKeeper(TimeProvider pace) =>
        new(_silo.Tracker, _silo.Grains, new GrainOptions { SessionReminderPeriod = _period }, pace, new BackgroundTasks(pace));

    private async Task KeepAfterAsync(TimeSpan span)
    {
        _time.Advance(span);
        using var keeper = NewKeeper(TimeProvider.System);
        await Wait.ForAsync(keeper.RunRoundAsync(default));
    }

    private async Task<bool> HasGrainAsync(long id) =>
        await _silo.Grains.GetGrain<Orleans.Runtime.IManagementGrain>(0).GetActivationAddress(_silo.Session(id)) is not null;

    private async Task ExpectNothingLeftAsync()
    {
        await Wait.UntilAsync(() => _silo.Memory.Overhead == 0, "the grain has left");
        Assert.Empty(_silo.Replica.State.Sessions);
        Assert.Equal(0, _silo.CountReminders());
    }
}
