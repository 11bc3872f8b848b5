namespace Coordination.Client.Connecting;

/// <summary>Keeps the session alive with pings, and closes the connection when the server no longer responds.</summary>
/// <remarks>As in ZooKeeper's clients, a ping is sent after a third of the session timeout without a request, and after 10 seconds
/// at the latest. The connection is closed after two thirds of the timeout without a response. With an
/// <see cref="IClusterTransport"/>, these times are a sixth and two fifths.</remarks>
internal sealed class Heartbeat(ServerConnection connection, ClientSession session, TimeProvider time, bool isImpatient)
{
    private long _lastSent = time.GetTimestamp();
    private long _lastReceived = time.GetTimestamp();
    private long _pingSent;

    private TimeSpan Period =>
        TimeSpan.FromMilliseconds(Math.Clamp(session.Timeout.TotalMilliseconds / (isImpatient ? 40 : 12), 10, 1000));

    /// <summary>Called when requests are sent.</summary>
    internal void OnSent() => Volatile.Write(ref _lastSent, time.GetTimestamp());

    internal void OnReceived() => Volatile.Write(ref _lastReceived, time.GetTimestamp());

    /// <summary>Called when the response to the ping arrives.</summary>
    internal void OnPingAnswered()
    {
        // Read-only servers do not keep the session alive.
        long sentAt = Interlocked.Exchange(ref _pingSent, 0);
        if (!connection.IsReadOnly)
            session.Renew(sentAt);
    }

    /// <summary>Checks the connection until the timer is disposed.</summary>
    internal ITimer Start(TimeProvider timers) =>
        timers.CreateTimer(static heartbeat => ((Heartbeat)heartbeat!).Check(), this, Period, Period);

    /// <summary>Sends a ping, unless one is in flight. Responses do not say which ping they answer.</summary>
    internal void Ping()
    {
        if (Interlocked.CompareExchange(ref _pingSent, time.GetTimestamp(), 0) == 0)
            connection.Ping();
    }

    private void Check()
    {
        var silence = time.GetElapsedTime(Volatile.Read(ref _lastReceived));
        if (silence > (isImpatient ? session.Timeout * 2 / 5 : session.Timeout * 2 / 3))
            connection.Abort(new TimeoutException($"the server sent nothing for {silence}"));
        // Late responses keep the connection busy, but do not keep the session alive.
        else if (!connection.IsReadOnly && session.Remaining < Period)
            connection.Abort(new TimeoutException($"no response within the session timeout of {session.Timeout}"));
        // Only a new connection overtakes those responses. It renews the session, and repeats the requests a few at a time.
        else if (!connection.IsReadOnly && connection.IsOverloaded && session.Remaining < session.Timeout / 3)
            connection.Abort(new TimeoutException("the responses to the requests in flight would outlast the session"));
        else if (IsPingDue())
            Ping();
    }

    private bool IsPingDue()
    {
        var pingAfter = TimeSpan.FromTicks(Math.Min(session.Timeout.Ticks / (isImpatient ? 6 : 3), TimeSpan.TicksPerSecond * 10));
        // Also ping if requests were sent but not answered for that long: only responses keep the session alive.
        return time.GetElapsedTime(Volatile.Read(ref _lastSent)) >= pingAfter
            || (!connection.IsReadOnly && session.Remaining <= session.Timeout - pingAfter);
    }
}
