using Coordination.Client.ChangeStreams;
using Coordination.Client.Diagnostics;
using Coordination.Client.Watching;

namespace Coordination.Client.Connecting;

/// <summary>What the components of one client share.</summary>
internal sealed class ClientContext(
    CoordinationClientOptions options, ConnectionTarget target, WatchTable watches, StateStream states, ClientLog log)
{
    /// <summary>Protects the session, the connection, the credentials and the order of requests. No user code runs under
    /// it.</summary>
    internal Lock Gate { get; } = new();

    internal CoordinationClientOptions Options => options;

    internal TimeProvider Time => options.TimeProvider;

    /// <summary>The same clock, with timers that need no pool thread unless the options name a clock.</summary>
    internal TimeProvider Timers => Time == TimeProvider.System ? TimerThread.Instance : Time;

    internal ConnectionTarget Target => target;

    internal WatchTable Watches => watches;

    internal ChangeFeeds Feeds { get; } = new();

    internal CacheEpoch CacheEpoch { get; } = new();

    internal StateStream States => states;

    internal LastZxid LastZxid { get; } = new();

    internal ReadWindow Reads { get; } = new(options.TimeProvider);

    internal RequestWindow Window { get; } = new(options.MaxInFlight);

    internal ConnectFailures Failures { get; } = new(target.Servers);

    internal ClientLog Log => log;

    /// <summary>Whether the application has something that is valid only while the session stays on its silo.</summary>
    internal bool IsPinned { get; set; }

    internal ClientMetrics Metrics { get; } = ClientMetrics.From(options.MeterFactory);
}

/// <summary>The time in which a client has one connection and the same identities. A cache reads everything again in each epoch.
/// </summary>
internal sealed class CacheEpoch
{
    private CancellationTokenSource _current = new();
    // The previous epoch, if a move has ended it.
    private volatile CancellationTokenSource? _beforeMove;

    /// <summary>Cancelled at the end of the current epoch, before any response of the next connection arrives.</summary>
    internal CancellationToken Token => Volatile.Read(ref _current).Token;

    /// <summary>Whether an epoch is the previous one, and has ended with a move to another silo.</summary>
    internal bool IsBeforeMove(CancellationToken epoch) => epoch == _beforeMove?.Token;

    // The token changes at once. Thousands of caches may react, so they do that on another thread.
    internal void End(bool isMove = false)
    {
        var ended = Interlocked.Exchange(ref _current, new());
        _beforeMove = isMove ? ended : null;
        _ = ended.CancelAsync();
    }
}

/// <summary>The highest zxid that a client has received. Only servers that have applied it accept the session.</summary>
internal sealed class LastZxid
{
    private long _value;

    // False until a server of the current session has sent a zxid. A server whose data was replaced may begin with lower ones.
    private bool _isOfSession;

    internal long Value => Volatile.Read(ref _value);

    internal void BeginSession() => _isOfSession = false;

    /// <summary>Takes the zxid of a response. Only the reader of the current connection calls it.</summary>
    internal void Advance(long zxid)
    {
        if (zxid <= 0 || (zxid <= _value && _isOfSession))
            return;
        _isOfSession = true;
        Volatile.Write(ref _value, zxid);
    }

    /// <summary>Takes the zxid of a response to a ping, which may be ahead of the responses to requests.</summary>
    internal void AdvanceByPing(long zxid)
    {
        if (!_isOfSession)
            Advance(zxid);
    }
}
