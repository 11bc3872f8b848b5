using Coordination.Engine.Security;
using Coordination.Grains.GatewayPort;
using Coordination.Grains.Memory;
using Coordination.Grains.Messages;
using Coordination.Grains.Sessions;
using Coordination.Grains.Setup;
using Coordination.Server.Fairness;
using Coordination.Server.Sessions;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Concurrency;
using Orleans.Placement;
using Orleans.Runtime;

namespace Coordination.Grains;

/// <inheritdoc cref="ISessionGrain"/>
/// <remarks>Placed on the silo that calls it first, to which the client is connected. It is reentrant only because calls
/// in Orleans' queue cannot be counted. Everything except pings runs through <see cref="SessionCallQueue"/>.</remarks>
[PreferLocalPlacement, Reentrant]
internal sealed partial class SessionGrain(
    SessionWriter writer, SessionBackstop backstop, GrainOptions options, TicketVerifier verifier, SessionAdmission admission,
    SessionCallRoom room, ActivationMemory activations, LostSessions lost, TimeProvider time, ILogger<SessionGrain> logger)
    : Grain, ISessionGrain, IRemindable, IIncomingGrainCallFilter
{
    // The requests of SessionKeeper. They are sent as the names of reminders, because silos of 0.8.0 send and expect them in that
    // form. Clients may not call IRemindable.
    public const string ActivateRequest = "activate";
    public const string RegisterRequest = "register";

    private const string Backstop = "backstop";

    private static readonly TimeSpan _admissionTimeout = TimeSpan.FromSeconds(10);
    private static readonly AsyncLocal<GrainId?> _caller = new();

    private readonly SessionCallQueue _queue = new(time);
    // The client that received the last ticket. A direct caller of this grain proves a session only by its attachment, which others
    // can guess. The id of an Orleans client is random, and known to silos only.
    private (GrainId? Client, long AttachZxid) _owner;
    private IGrainTimer? _backstopTimer;
    // False from the moment at which this activation knows the session to be new, until its first attempt to register the reminder.
    // Asking the table costs more than the rest of a close. A reminder of a duplicate activation is missed, and removes itself.
    private bool _mayHaveReminder = true;
    private bool _hasRegistered;

    private long Id => this.GetPrimaryKeyLong();

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        activations.Add(1);
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        activations.Add(-1);
        return Task.CompletedTask;
    }

    /// <summary>Records the caller, for <see cref="IsProvedAsync"/>.</summary>
    public Task Invoke(IIncomingGrainCallContext context)
    {
        _caller.Value = context.SourceId is { } sender ? CallingClient.WithoutPeer(sender) : null;
        return SessionCallRoom.IsWrite(context)
            ? LeaveIfUnusedAfterAsync(room.InvokeAsync(context, () => _queue.RunAsync(context.Invoke)))
            : context.Invoke();
    }

    public async Task<SessionTicket> OpenAsync(SessionOpening opening)
    {
        await verifier.AdmitAsync($"session 0x{Id:x}");
        string principal = Principal.Of(CallingClient.Peer);
        // The gateway has admitted the sessions of its clients.
        var ticket = await (ClientCallFilter.IsClient(_caller.Value)
            ? admission.OpenAsync(principal, () => writer.OpenAsync(Id, opening), _admissionTimeout, CancellationToken.None)
            : writer.OpenAsync(Id, opening));
        _owner = (_caller.Value, ticket.AttachZxid);
        BeginNewSession();
        return ticket;
    }

    public async Task<SessionTicket?> AttachAsync(byte[] password, SessionOpening opening)
    {
        verifier.ThrowIfBlocked(Id);
        await lost.CatchUpAndCheckAsync(Id, password, SeenZxid.Received);
        var ticket = await writer.AttachAsync(Id, password, opening);
        if (ticket is null)
            return null;
        _owner = (_caller.Value, ticket.AttachZxid);
        RegisterBackstopLater();
        return ticket;
    }

    public async Task<bool> PingAsync(long attachZxid)
    {
        verifier.ThrowIfBlocked(Id);
        await lost.ExpireIfAffectedAsync(Id, SessionProof.Received, SeenZxid.Received);
        // False makes the client attach the session again, which proves its password.
        if (backstop.FindOwned(Id, attachZxid) is not { } session || !await IsProvedAsync(attachZxid))
            return false;
        if (verifier.IsPasswordRemoved(session))
            return false;
        backstop.Touch(session);
        return true;
    }

    public async Task CloseAsync(long attachZxid)
    {
        await CheckProofAsync(attachZxid);
        if (!await writer.CloseAsync(Id, attachZxid))
            throw new ZnodeException(ErrorCode.SessionMoved, $"session 0x{Id:x}");
        await EndAsync();
    }

    public async Task<bool> ExpireAsync(long attachZxid)
    {
        await CheckProofAsync(attachZxid);
        if (!await writer.CloseAsync(Id, attachZxid))
            return false;
        await EndAsync();
        return true;
    }

    /// <summary>Takes over the session if no silo owns it, or carries out a request of <see cref="SessionKeeper"/>.</summary>
    public Task ReceiveReminder(string reminderName, TickStatus status) => LeaveIfUnusedAfterAsync(_queue.RunAsync(
        reminderName switch
        {
            ActivateRequest => ActivateAsync,
            RegisterRequest => () => RegisterBackstopAsync(CancellationToken.None),
            _ => AdoptOrEndAsync,
        }));

    // Without a touch of the session: this is no sign of life of its client.
    private Task ActivateAsync()
    {
        if (backstop.IsOpen(Id))
            BeginNewSession();
        return Task.CompletedTask;
    }

    private void BeginNewSession()
    {
        _mayHaveReminder = _backstopTimer is not null || _hasRegistered;
        RegisterBackstopLater();
    }

    private async Task AdoptOrEndAsync()
    {
        _mayHaveReminder = true;
        if (!await backstop.AdoptIfAbandonedAsync(Id))
            await EndAsync();
    }

    private async Task LeaveIfUnusedAfterAsync(Task call)
    {
        try
        {
            await call;
        }
        finally
        {
            // Also after a failed opening, or the attachment of an expired session: Orleans would keep the activation for 15
            // minutes. Only the last call decides, because Orleans queues the new calls of a leaving grain until all have ended.
            if (_queue.IsEmpty && _backstopTimer is null && !backstop.IsOpen(Id))
                DeactivateOnIdle();
        }
    }

    private async ValueTask<bool> IsProvedAsync(long attachZxid) =>
        (_caller.Value is { } caller && _owner == (caller, attachZxid))
        || await verifier.IsProvedAsync(Id, attachZxid, SessionProof.Received);

    private async ValueTask CheckProofAsync(long attachZxid)
    {
        if (!await IsProvedAsync(attachZxid))
        {
            throw new ZnodeException(
                ErrorCode.AuthFailed, $"session 0x{Id:x}", "the client must attach the session before it uses it");
        }
    }

    // Sessions that are opened for a single operation are closed before the first period ends, and need no reminder. The timer
    // repeats a failed registration.
    private void RegisterBackstopLater() => _backstopTimer ??= this.RegisterGrainTimer(
        timerDisposed => LeaveIfUnusedAfterAsync(_queue.RunAsync(() => RegisterBackstopAsync(timerDisposed))),
        new GrainTimerCreationOptions { DueTime = options.SessionReminderPeriod, Period = options.SessionReminderPeriod });

    private async Task RegisterBackstopAsync(CancellationToken timerDisposed)
    {
        // The tick may have waited for the close of its session.
        if (timerDisposed.IsCancellationRequested)
            return;
        // The session was closed without its grain.
        if (!backstop.IsOpen(Id))
        {
            await EndAsync();
            return;
        }
        _mayHaveReminder = true;
        if (!_hasRegistered)
            await this.RegisterOrUpdateReminder(Backstop, options.SessionReminderPeriod, options.SessionReminderPeriod);
        _hasRegistered = true;
        _backstopTimer?.Dispose();
    }

    private async Task EndAsync()
    {
        _backstopTimer?.Dispose();
        try
        {
            if (_mayHaveReminder && await this.GetReminder(Backstop) is { } reminder)
                await this.UnregisterReminder(reminder);
        }
        catch (Exception e)
        {
            // Reminder tables throw exceptions of any type. The session is closed, so the call succeeds.
            LogReminderKept(e, Id);
        }
        // A waiting call can open the session again, and must find the state of a new activation.
        _backstopTimer = null;
        _owner = default;
        _hasRegistered = false;
        _mayHaveReminder = true;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot remove the reminder of the closed session 0x{Id:x}; it removes itself when it is due")]
    private partial void LogReminderKept(Exception e, long id);
}
