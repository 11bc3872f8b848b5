using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Grains.Sessions;
using Coordination.Grains.Setup;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;

namespace Coordination.Server.Tests.Sessions;

/// <summary>Calls that arrive while the grain of their session waits for the log.</summary>
public sealed class QueuedCallTests : IAsyncLifetime
{
    private const int Megabyte = 1 << 20;

    private static readonly TimeSpan s_reminderPeriod = TimeSpan.FromSeconds(20);
    private static readonly SessionOpening s_opening = new(10_000);

    private readonly TempFolder _folder = new();
    private readonly ManualTimeProvider _time = new();
    private SiloInProcess _silo = null!;
    private GatewayClient _client = null!;
    private SessionTicket _ticket = null!;
    private HeldAppend _append = null!;

    private ISessionGrain Session => _client.Session(1);

    public async ValueTask InitializeAsync()
    {
        _silo = await SiloInProcess.StartAsync(_folder.Path, new SiloSettings
        {
            Time = _time,
            WrapLog = static log => new FaultyLog(log),
            ConnectionMemory = 64 * Megabyte,
            Grains = new GrainOptions { SessionReminderPeriod = s_reminderPeriod },
        });
        _client = await GatewayClient.ConnectAsync(_silo);
        _ticket = await Session.OpenAsync(s_opening);
        await Wait.UntilAsync(() => _silo.Pipeline.RequestsInFlight == 0);
        _append = ((FaultyLog)_silo.Log).Hold();
    }

    public async ValueTask DisposeAsync()
    {
        _append.Release();
        await _client.DisposeAsync();
        await _silo.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Calls_run_one_at_a_time_in_their_order()
    {
        var calls = await QueueAttachmentsAsync(50, s_opening);
        Assert.Equal(1, _silo.Pipeline.RequestsInFlight);

        _append.Release();

        Assert.Equal(
            Enumerable.Range(1, calls.Count).Select(number => _ticket.AttachZxid + number),
            (await Task.WhenAll(calls)).Select(static ticket => ticket!.AttachZxid));
    }

    [Fact]
    public async Task Flood_is_counted_and_rejected_beyond_its_room()
    {
        long before = _silo.Memory.Overhead;
        var large = s_opening with { ClientName = new string('x', Megabyte / 2) };
        var calls = await QueueAttachmentsAsync(15, large);

        var rejected = await Assert.ThrowsAsync<TimeoutException>(() => Session.AttachAsync(_ticket.Password, large));

        Assert.Contains("of 16384 kB", rejected.Message);
        Assert.InRange(_silo.Memory.Overhead - before, 15 * Megabyte, 16 * Megabyte);
        _append.Release();
        await Task.WhenAll(calls);
        Assert.Equal(before, _silo.Memory.Overhead);
    }

    [Fact]
    public async Task Call_that_waits_too_long_is_never_applied()
    {
        var calls = await QueueAttachmentsAsync(2, s_opening);

        _time.Advance(SessionCallQueue.MaxWait);

        Assert.Contains("the session was not changed", (await Assert.ThrowsAsync<TimeoutException>(() => calls[1])).Message);
        var next = Session.AttachAsync(_ticket.Password, s_opening);
        _append.Release();
        Assert.Equal((await calls[0])!.AttachZxid + 1, (await next)!.AttachZxid);
    }

    [Fact]
    public async Task Session_that_is_opened_after_its_close_gets_a_reminder()
    {
        var close = await QueueAsync(() => Session.CloseAsync(_ticket.AttachZxid));
        var open = await QueueAsync(() => Session.OpenAsync(s_opening));
        _append.Release();
        await Task.WhenAll(close, open);

        _time.Advance(s_reminderPeriod);

        await Wait.UntilAsync(() => _silo.CountReminders() == 1);
    }

    [Fact]
    public async Task Tick_during_a_close_leaves_no_reminder_and_no_activation()
    {
        var close = await QueueAsync(() => Session.CloseAsync(_ticket.AttachZxid));
        _time.Advance(s_reminderPeriod);
        Assert.True(await Session.PingAsync(_ticket.AttachZxid));

        _append.Release();
        await close;

        await Wait.UntilAsync(() => _silo.Memory.Overhead == 0);
        Assert.Equal(0, _silo.CountReminders());
    }

    private async Task<List<Task<SessionTicket?>>> QueueAttachmentsAsync(int count, SessionOpening opening)
    {
        var calls = new List<Task<SessionTicket?>>();
        while (calls.Count < count)
            calls.Add(await QueueAsync(() => Session.AttachAsync(_ticket.Password, opening)));
        return calls;
    }

    // Orleans delivers concurrent calls in any order. The ping does not wait, and follows the turn that has counted the call.
    private async Task<TCall> QueueAsync<TCall>(Func<TCall> send)
    {
        long before = _silo.Memory.Overhead;
        var call = send();
        await Wait.UntilAsync(() => _silo.Memory.Overhead > before);
        await Wait.ForAsync(_append.Reached);
        Assert.True(await Session.PingAsync(_ticket.AttachZxid));
        return call;
    }
}
