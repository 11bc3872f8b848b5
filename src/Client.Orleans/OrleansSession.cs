using System.Runtime.CompilerServices;
using Coordination.Client.ChangeStreams;
using Coordination.Client.Sessions;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Orleans;

namespace Coordination.Client;

/// <summary>A session through an Orleans client that keeps itself alive, and has the guarantees of a TCP client.</summary>
/// <remarks>
/// <para>It has the shape of <see cref="GrainSession"/>, but uses one ordered connection. Requests are carried out in the order of
/// their calls, and a write is applied once, also if its silo dies. Thread-safe.</para>
/// <para>If the session ends all the same, as after a long outage, the next one is opened, and watches continue. Ephemeral znodes
/// and locks do not: see <see cref="Ended"/>.</para>
/// <para>For a slow reader of watches, the client buffers up to 8 MB for the first path, and down to about 1 MB for further paths.
/// The session leaves a frozen silo after two fifths of its timeout.</para>
/// <para>Unlike those of a TCP client, its heartbeats need the thread pool. So while blocking work starves the pool, the session
/// raises the pool's minimum to 800 threads. It does so when a work item has waited for half a second, and restores the minimum
/// after 30 seconds without such a wait. It cannot exceed <c>ThreadPool.SetMaxThreads</c> or change a fixed
/// <c>ThreadPoolMinThreads</c>. Locks and leads are cancelled in time even then.</para></remarks>
public sealed class OrleansSession : IAsyncDisposable
{
    private readonly IGrainFactory _grains;
    private readonly CoordinationClient _client;
    private readonly string _name;
    private readonly CounterCalls _counters;

    internal OrleansSession(IGrainFactory grains, CoordinationClient client, string name)
    {
        (_grains, _client, _name) = (grains, client, name);
        _counters = new CounterCalls(client.TimeProvider);
        Observers = new SessionObservers(client);
    }

    /// <summary>The same session for the recipes, such as locks and elections. They throw its exceptions.</summary>
    public ICoordinationClient Client => _client;

    /// <summary>Cancelled before the silos can end the current session, or the next one while there is none. Take the token before
    /// you create an ephemeral znode.</summary>
    public CancellationToken Ended
    {
        get
        {
            if (_client.Session is { } session)
                return session.Ended;
            var next = new CancellationTokenSource();
            _ = LinkAsync(next);
            return next.Token;
        }
    }

    internal SessionObservers Observers { get; }

    /// <summary>Opens a session.</summary>
    /// <param name="grains">An <c>IClusterClient</c> of Coordination's cluster. Dispose the session before that stops.</param>
    /// <param name="configure">Changes the options, such as the timeout, the credentials, or the root in the connection
    /// string.</param>
    /// <param name="cancellationToken">Cancels the wait for a silo.</param>
    /// <exception cref="ZnodeException">The credentials were rejected, or no silo has responded within
    /// <see cref="CoordinationClientOptions.InitialConnectTimeout"/>, which is 30 seconds here.</exception>
    public static Task<OrleansSession> OpenAsync(
        IGrainFactory grains, Func<CoordinationClientOptions, CoordinationClientOptions>? configure = null,
        CancellationToken cancellationToken = default)
    {
        var options = new CoordinationClientOptions { ConnectionString = "/", InitialConnectTimeout = TimeSpan.FromSeconds(30) };
        options = (configure?.Invoke(options) ?? options).UseOrleans(grains);
        return new ValueTask<CoordinationClient>(CoordinationClient.ConnectAsync(options, cancellationToken))
            .MapAsync(client => new OrleansSession(grains, client, options.ClientName));
    }

    /// <summary>Gets a znode to be used by this session.</summary>
    /// <exception cref="ArgumentException">The path does not start with a slash.</exception>
    public OrleansZnode Znode(string path) => new(this, _client, ChrootPath.ToServer("", path));

    /// <summary>Applies all operations with one zxid, or none.</summary>
    /// <exception cref="ZnodeException">The multi failed. <see cref="ZnodeException.FailedOperation"/> names the cause.</exception>
    public Task<CommittedMulti> CommitAsync(params ZnodeOperation[] operations) => CommitAsync(operations, CancellationToken.None);

    /// <inheritdoc cref="CommitAsync(ZnodeOperation[])"/>
    public Task<CommittedMulti> CommitAsync(IEnumerable<ZnodeOperation> operations, CancellationToken cancellationToken)
    {
        ZnodeOperation[] all = [.. operations];
        var request = new Requests.MultiRequest(
            _client.Chroot, _client.DefaultAcl.OperationsOf(all.Aggregate(_client.BeginTransaction(), TypedCalls.Add)), null);
        return _client.SendAsync(request, cancellationToken).MapAsync(results => new CommittedMulti(
            [
                .. results.Select((result, i) =>
                    new OperationResult((result as CreateResult)?.Path ?? all[i].Path, (result as SetDataResult)?.Stat)),
            ],
            // The response to a repeated write has the zxid of that moment.
            results.OfType<SetDataResult>().FirstOrDefault()?.Stat.Mzxid ?? request.Zxid));
    }

    /// <summary>Returns each change of some znodes once, in the order of the zxids, also across the loss of silos.</summary>
    /// <remarks>If the log no longer has some, the stream contains <see cref="ZnodeChangeKind.HistoryLost"/> for their path. A slow
    /// reader costs 1 to 8 MB for each path, and receives the rest from the log. With several paths, changes arrive one round trip
    /// later, and those of one multi can arrive in another order, so prefer one tree.</remarks>
    /// <param name="paths">The znodes. They need not exist.</param>
    /// <param name="fromZxid">The zxid after which the stream starts, such as that of a read; by default when it is first
    /// read.</param>
    /// <param name="scope">Whether it includes the descendants.</param>
    /// <param name="cancellationToken">Ends the stream.</param>
    /// <exception cref="ZnodeException">A path is invalid, or there are too many.</exception>
    public async IAsyncEnumerable<ZnodeChange> WatchAsync(
        IEnumerable<string> paths, long fromZxid = ICoordinationClient.FromNow, ChangeScope scope = ChangeScope.Znode,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var merger = new ChangeMerger(_client.Changes, _client.TimeProvider);
        if (paths.Distinct().Select(path => merger.Add(path, fromZxid, scope)).ToList() is [])
            throw new ArgumentException("there is no path to watch", nameof(paths));
        while (true)
        {
            var changes = await merger.TakeAsync(cancellationToken).MapAsync(
                static taken => ChangeMerger.Join(taken, static (_, change) => change, static one => (one.Kind, one.Path)))
                .ConfigureAwait(false);
            foreach (var (index, change) in changes.Index())
                yield return change with { IsLastOfZxid = index == changes.Count - 1 };
        }
    }

    /// <summary>Makes later reads include every write that was acknowledged to any client before this call.</summary>
    public Task SyncAsync(CancellationToken cancellationToken = default) => _client.SyncAsync("/", cancellationToken).MapAsync();

    /// <summary>Makes later reads include a zxid from elsewhere, such as that of a direct call of a grain.</summary>
    public void Saw(long zxid)
    {
        if (zxid > _client.LastZxidSeen)
            _ = Hedging.Observe(SyncAsync());
    }

    /// <summary>Takes a block of numbers from a named counter, like <see cref="ISequencerGrain.TakeAsync(string, int)"/>.</summary>
    /// <remarks>This is a direct call, which has no order with the others. If a silo fails or does not respond, the call is
    /// repeated for up to 30 seconds, which can leave blocks unused.
    /// Counters ignore the session's root, and have no ACL: all applications of a cluster share them.</remarks>
    /// <exception cref="ArgumentException">The name or the count is out of bounds.</exception>
    /// <exception cref="ZnodeException">A silo has rejected the call, or CONNECTIONLOSS: no attempt has succeeded.</exception>
    public Task<NumberBlock> TakeNumbersAsync(string counter, int count, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(counter);
        ObjectDisposedException.ThrowIf(_client.State == SessionState.Closed, this);
        return _counters.RepeatAsync(counter, token => TakeOnceAsync(counter, count, token), cancellationToken);
    }

    /// <summary>Gets a ticket for direct calls of the grains, after all earlier requests. Their paths have no root.</summary>
    /// <remarks>When the session has moved to another silo, writes with the ticket fail with SESSIONMOVED. When the password
    /// of its login was removed, all calls fail with CONNECTIONLOSS. Get another ticket in both cases. Do not keep the session
    /// alive with the ticket, which would take the session away from this object. After this call, the session no longer moves to
    /// an emptier silo by itself.</remarks>
    public Task<SessionTicket> GetTicketAsync(CancellationToken cancellationToken = default)
    {
        _client.Pin();
        return ReadTicketAsync(cancellationToken);
    }

    /// <summary>Closes the session, which deletes its ephemeral znodes and ends its watches.</summary>
    public ValueTask DisposeAsync()
    {
        Observers.Dispose();
        return _client.DisposeAsync();
    }

    private Task<SessionTicket> ReadTicketAsync(CancellationToken cancellationToken) => _client.ReadAsync(
        OperationCode.Ticket, "ticket", "/", (ref body, zxid) => TypedCalls.ReadTicket(ref body, zxid) with { ClientName = _name },
        cancellationToken);

    private async Task<NumberBlock> TakeOnceAsync(string counter, int count, CancellationToken cancellationToken)
    {
        // An Orleans client knows no grain class before it has connected.
        if (_client.Session is null)
            await WaitForSessionAsync(counter, cancellationToken).ConfigureAwait(false);
        var sequencer = _grains.GetGrain<ISequencerGrain>(0);
        return await _counters.TakeAsync(sequencer, counter, count, () => ReadTicketAsync(cancellationToken)).ConfigureAwait(false);
    }

    private async Task WaitForSessionAsync(string counter, CancellationToken cancellationToken)
    {
        try
        {
            await _client.ConnectedAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (CoordinationException failure)
        {
            throw TypedCalls.Translate(failure);
        }
        catch (ObjectDisposedException disposed)
        {
            // The error of a stopped silo can have the same type, and would be retried.
            throw new ZnodeException(Protocol.ErrorCode.SessionExpired, counter, 0, disposed);
        }
    }

    private async Task LinkAsync(CancellationTokenSource next)
    {
        try
        {
            (await _client.ConnectedAsync().ConfigureAwait(false)).Tokens.Link(next);
        }
        catch (Exception failure) when (failure is CoordinationException or ObjectDisposedException)
        {
            await next.CancelAsync().ConfigureAwait(false);
        }
    }
}
