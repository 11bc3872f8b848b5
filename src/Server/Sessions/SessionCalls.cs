using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Storage;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Server.Sessions;

/// <summary>Opens sessions directly, because a grain costs more than a short session does. Attaches and closes them through their
/// grains, or directly if a session has none yet, or if its grain fails or does not respond.</summary>
/// <remarks>A grain may be on a silo that has died, but that Orleans still considers alive. Any silo can write the entries of a
/// session, so clients need not wait until the grain is placed elsewhere. If both the grain and its caller have written an
/// attachment, that of the caller is valid, because the grain's fails if it comes later.</remarks>
internal sealed partial class SessionCalls(
    SessionWriter writer, ILog log, LogTailReader tail, Replica replica, TimeProvider time, GrainReadiness readiness,
    SessionTracker tracker, ILogger<SessionCalls> logger)
{
    private const int BypassSlots = 1024;
    // A grain, its directory entry and its reminder cost several times as much as the entry of a session. So a crowd of clients
    // that returns after the failure of a server, or that leaves at once, is served directly.
    private const int MaxGrainCalls = 32;
    // How often the grain's timeout may pass while the log is slow or unavailable.
    private const int MaxWaits = 25;

    private static readonly TimeSpan _grainTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _bypassTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _catchUpTimeout = TimeSpan.FromSeconds(10);

    // Until when the grain of a session is not called, because it did not respond. Clients that give up earlier than _grainTimeout
    // could otherwise attach the session nowhere. Session ids share slots by their remainder.
    private readonly long[] _bypassedUntil = new long[BypassSlots];
    private long _quietUntil;
    private long _crowdedUntil;
    private int _grainCalls;

    private bool IsCrowded => time.GetTimestamp() < Volatile.Read(ref _crowdedUntil);

    private long EndOfBypass => time.GetTimestamp() + (long)(_bypassTime.TotalSeconds * time.TimestampFrequency);

    /// <summary>Opens a session without a grain. It gets one if it lasts.</summary>
    /// <exception cref="ZnodeException">The session exists already, or the write failed.</exception>
    public async Task<SessionTicket> OpenAsync(long id, SessionOpening opening)
    {
        var ticket = await writer.OpenAsync(id, opening);
        tracker.Find(id)?.DirectOpenZxid = ticket.AttachZxid;
        return ticket;
    }

    /// <summary>Attaches a session to the caller.</summary>
    /// <param name="closed">Cancelled when the caller's connection is closed. The client may have attached the session elsewhere
    /// since, so no further attempt is made.</param>
    /// <param name="seen">The last zxid that the client has seen. The grain checks it again, because this silo may not know yet
    /// that a failover has lost it.</param>
    /// <returns>Null if there is no such session, or the password is wrong.</returns>
    /// <exception cref="ZnodeException">The write failed.</exception>
    /// <exception cref="TimeoutException">The log did not respond.</exception>
    public async Task<SessionTicket?> AttachAsync(
        long id, byte[] password, SessionOpening opening, long seen = 0, CancellationToken closed = default)
    {
        SeenZxid.Send(seen);
        var ticket = await AttachByGrainAsync(id, password, opening, closed);
        if (ticket is not null)
            await CatchUpAsync(ticket);
        return ticket;
    }

    /// <summary>Closes a session for its client.</summary>
    /// <exception cref="ZnodeException">The session was attached again, or the write failed.</exception>
    /// <exception cref="TimeoutException">The log did not respond.</exception>
    public async Task CloseAsync(long id, long attachZxid)
    {
        bool isClosed = HasNoGrain(id, attachZxid) || IsCrowded
            ? await writer.CloseAsync(id, attachZxid)
            : await CallAsync(id, CloseByGrainAsync, () => writer.CloseAsync(id, attachZxid));
        if (!isClosed)
            throw new ZnodeException(ErrorCode.SessionMoved, $"session 0x{id:x}");

        async Task<bool> CloseByGrainAsync(ISessionGrain grain)
        {
            SendProof(id);
            await grain.CloseAsync(attachZxid);
            return true;
        }
    }

    /// <summary>Closes a session whose client has been silent, unless it was attached again since.</summary>
    /// <param name="usesGrain">False to leave the grain to its reminder.</param>
    /// <returns>False if the session was attached again.</returns>
    /// <exception cref="ZnodeException">The write failed.</exception>
    /// <exception cref="TimeoutException">The log did not respond.</exception>
    public Task<bool> ExpireAsync(long id, long attachZxid, bool usesGrain = true) => !usesGrain || HasNoGrain(id, attachZxid)
        ? writer.CloseAsync(id, attachZxid)
        : CallAsync(
            id,
            async grain =>
            {
                SendProof(id);
                return await grain.ExpireAsync(attachZxid);
            },
            () => writer.CloseAsync(id, attachZxid));

    private bool HasNoGrain(long id, long attachZxid) => tracker.Find(id)?.DirectOpenZxid == attachZxid;

    // The grain cannot verify that a silo calls it, because clients can forge the sender. But only silos and the client know the
    // password.
    private void SendProof(long id)
    {
        using (replica.Lock.EnterRead())
        {
            if (replica.State.Sessions.TryGetValue(id, out var session))
                SessionProof.Send(session.Password.ToArray());
        }
    }

    private async Task<SessionTicket?> AttachByGrainAsync(
        long id, byte[] password, SessionOpening opening, CancellationToken closed)
    {
        if (IsBypassed(id) || IsCrowded)
            return await writer.AttachAsync(id, password, opening, closed);
        // With the zxid, an attachment that the grain writes after the timeout fails, and does not take the session from its
        // client.
        var seen = opening with { Seen = replica.LastZxid };
        try
        {
            return await CallAsync(
                id, grain => grain.AttachAsync(password, seen), () => writer.AttachAsync(id, password, opening, closed), closed);
        }
        catch (ZnodeException error) when (error.Code == ErrorCode.SessionMoved && !closed.IsCancellationRequested)
        {
            // This silo has not applied the last attachment yet. The latest caller gets the session.
            return await writer.AttachAsync(id, password, opening, closed);
        }
    }

    private async Task<T> CallAsync<T>(
        long id, Func<ISessionGrain, Task<T>> byGrain, Func<Task<T>> direct, CancellationToken closed = default)
    {
        if (readiness.Grains is not { } grains)
            return await direct();
        var call = CallGrainAsync();
        _ = call.ContinueWith(static late => late.Exception, TaskContinuationOptions.ExecuteSynchronously);
        if (!await WaitForGrainAsync(id, call, closed))
        {
            Bypass(id);
            return await direct();
        }
        try
        {
            return await call;
        }
        catch (ZnodeException error)
        {
            // These errors can be those of the grain's silo alone, which may be stalled or stopping.
            bool isLocal = error.Code is ErrorCode.SystemError or ErrorCode.ConnectionLoss or ErrorCode.AuthFailed;
            if (!log.IsShared || !isLocal || !await IsLogAvailableAsync() || closed.IsCancellationRequested)
                throw;
        }
        catch (Exception failure)
        {
            // Orleans passes on exceptions of any type, such as an ArgumentException if it cannot activate the grain.
            Report(id, failure);
        }
        return await direct();

        async Task<T> CallGrainAsync()
        {
            if (Interlocked.Increment(ref _grainCalls) > MaxGrainCalls)
                Volatile.Write(ref _crowdedUntil, EndOfBypass);
            try
            {
                return await byGrain(grains.GetGrain<ISessionGrain>(id));
            }
            finally
            {
                Interlocked.Decrement(ref _grainCalls);
            }
        }
    }

    // Returns false if the grain hangs. While the log is slow, a direct write would be no faster.
    private async Task<bool> WaitForGrainAsync(long id, Task call, CancellationToken closed)
    {
        bool waitsForLog = false;
        for (int waits = 0; !await CompletesInTimeAsync(call); waits++)
        {
            if (waits == MaxWaits || (waits > 0 && closed.IsCancellationRequested))
                throw new TimeoutException($"timeout while the log writes an entry of session 0x{id:x}");
            // A grain that has waited for the log gets its timeout again afterwards.
            bool hasWaitedForLog = waitsForLog;
            waitsForLog = ((waits > 0 || !log.IsShared) && writer.IsWriting(id)) || (log.IsShared && !await IsLogAvailableAsync());
            if (!waitsForLog && !hasWaitedForLog)
                return call.IsCompleted;
        }
        return true;
    }

    // The first two are normal while a silo dies or Orleans stops: after the stop, the proof cannot be serialized.
    private void Report(long id, Exception failure)
    {
        if (failure is OrleansException or ObjectDisposedException || time.GetTimestamp() < Volatile.Read(ref _quietUntil))
            return;
        Volatile.Write(ref _quietUntil, EndOfBypass);
        LogGrainFailed(logger, failure, id);
    }

    private bool IsBypassed(long id) => time.GetTimestamp() < Volatile.Read(ref _bypassedUntil[(ulong)id % BypassSlots]);

    private void Bypass(long id) => Volatile.Write(ref _bypassedUntil[(ulong)id % BypassSlots], EndOfBypass);

    private async Task<bool> CompletesInTimeAsync(Task call)
    {
        if (call.IsCompleted)
            return true;
        using var completed = new CancellationTokenSource();
        bool isInTime = await Task.WhenAny(call, Task.Delay(_grainTimeout, time, completed.Token)) == call;
        completed.Cancel();
        return isInTime;
    }

    private async Task<bool> IsLogAvailableAsync()
    {
        using var timeout = new CancellationTokenSource(_grainTimeout, time);
        try
        {
            await log.ReadTailAsync(timeout.Token);
            return true;
        }
        catch (Exception e) when (e is LogUnavailableException or OperationCanceledException)
        {
            return false;
        }
    }

    // The grain may have written on another silo, whose rows this one has not applied yet.
    private async ValueTask CatchUpAsync(SessionTicket ticket)
    {
        if (replica.LastZxid >= ticket.AttachZxid)
            return;
        using var timeout = new CancellationTokenSource(_catchUpTimeout, time);
        try
        {
            await tail.WaitForAsync(ticket.AttachZxid, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"timeout while this silo reads the log up to zxid 0x{ticket.AttachZxid:x}");
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The grain of session 0x{Id:x} failed; continuing without it")]
    private static partial void LogGrainFailed(ILogger logger, Exception e, long id);
}

/// <summary>Whether Orleans has started, so that grains can be called. ZooKeeper clients are served earlier.</summary>
/// <remarks>Creating the grain factory takes a quarter of a silo's start, so no service of those clients may need it.</remarks>
internal sealed class GrainReadiness
{
    private volatile IGrainFactory? _grains;

    /// <summary>Null while Orleans does not run.</summary>
    public IGrainFactory? Grains
    {
        get => _grains;
        set => _grains = value;
    }
}
