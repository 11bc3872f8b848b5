using Coordination.Client.ChangeStreams;
using Coordination.Client.Connecting;
using Coordination.Client.Diagnostics;
using Coordination.Client.Reading;
using Coordination.Client.Recipes;
using Coordination.Client.Requests;
using Coordination.Client.Watching;
using Coordination.Protocol;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Client;

/// <summary>A .NET client for Coordination and for Apache ZooKeeper 3.5 and later. It speaks the ZooKeeper protocol over TCP or
/// another <see cref="CoordinationClientOptions.Transport"/>.</summary>
/// <remarks>The client connects in the background until it is disposed. When it loses a server, it attaches its session to another
/// one; when a session ends, it opens a new one. Ephemeral znodes belong to the <see cref="ClientSession"/> in which they were
/// created, and are deleted with it.
/// <para>After a lost connection, the client sends unanswered reads again. With silos, it also repeats creates, deletes, sets of
/// data and ACLs, transactions and <c>DeleteRecursiveAsync</c>, which are applied only once. A write within 20 bytes of
/// <c>LongestRequest</c> is not repeated, because it has no room for its number. The outcome of a request is also unknown if ten
/// connections in a row are lost while it is the next to be answered.</para>
/// <para>Over TCP, each connection has a thread that receives, and one thread of the process sends all heartbeats. These threads
/// run none of your code. A session therefore survives a starved thread pool and a blocked watcher, until 64 MB of responses are
/// unread. <c>Ended</c> and the <c>LostToken</c> of locks are cancelled without the pool, too.</para>
/// <para>Responses, watchers, <c>StateChanged</c> and reconnecting need the thread pool. So do the heartbeats of a client that
/// connects through Orleans or has its own <c>TimeProvider</c>. While the pool is starved, a client that connects through
/// Orleans, or that is just moving to another silo, raises the pool's minimum to 800 threads. Every client logs a warning if the
/// pool stays starved.</para>
/// <para><c>IsAlive</c> and <c>IsHeld</c> use a monotonic clock, which continues while the process is paused, but not while its
/// machine is suspended. When the client gives a session up by that clock, it closes the session as soon as it reaches a server. So
/// the old ephemeral znodes do not block the next session.</para>
/// </remarks>
public sealed class CoordinationClient : ICoordinationClient
{
    /// <summary>The name of the <see cref="System.Diagnostics.ActivitySource"/> of all clients, which has an activity for each
    /// request. Pass it to OpenTelemetry's <c>AddSource</c>.</summary>
    /// <remarks>A request, such as <c>getData</c>, has the tags <c>coordination.operation</c>, <c>coordination.path</c>,
    /// <c>server.address</c> and <c>server.port</c>. A failed request also has <c>error.type</c>. Its status is Error, except after
    /// a cancellation, NoNode, NodeExists, BadVersion and NotEmpty. A wait for a lock or a lease is <c>acquire</c>, with
    /// <c>coordination.path</c> and <c>coordination.acquired</c>. An attempt of a job is <c>job PATH</c>, with
    /// <c>coordination.job</c>, <c>coordination.job.tick</c>, <c>coordination.job.run</c> and <c>coordination.job.attempt</c>. The
    /// put of a typed element is the parent of its worker's activity.</remarks>
    public const string ActivitySourceName = ClientDiagnostics.Name;

    /// <summary>The name of the <see cref="System.Diagnostics.Metrics.Meter"/> of all clients. Pass it to OpenTelemetry's
    /// <c>AddMeter</c>.</summary>
    /// <remarks>Durations have the tag <c>coordination.operation</c>. Durations and lost connections have <c>server.address</c> and
    /// <c>server.port</c>. The metrics of jobs and queues have <c>coordination.job</c> or <c>coordination.queue</c>, which is
    /// <c>other</c> beyond 300 jobs or 100 queues. <c>coordination.job.outcome</c> is succeeded, failed, retried, skipped or
    /// abandoned, and <c>coordination.queue.outcome</c> is completed, retried, released or dead. A worker counts as hanging after 5
    /// minutes without a time limit, or 30 seconds beyond its limit.</remarks>
    public const string MeterName = ClientDiagnostics.Name;

    private readonly ClientContext _context;
    private readonly RequestQueue _requests;
    private readonly SessionManager _sessions;
    private readonly SessionMover _mover;
    private readonly ConnectionLoop _connections;
    private readonly WatchTable _watches;
    private readonly StateStream _states;
    private readonly ClientLog _log;
    private readonly ChildReader _children;
    private readonly ChangeWatcher _changes;
    private readonly string _chroot;
    private Task? _disposal;

    /// <summary>Creates a client, which starts to connect.</summary>
    /// <exception cref="FormatException">The connection string is invalid.</exception>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    public CoordinationClient(CoordinationClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        var target = ConnectionTarget.Of(options);
        _chroot = target.Chroot;
        DefaultAcl = new AclDefaults(options.DefaultAcl);
        _log = new ClientLog((options.LoggerFactory ?? NullLoggerFactory.Instance).CreateLogger<CoordinationClient>());
        _watches = new WatchTable(_chroot, _log.WatcherFailed);
        _states = new StateStream(Raise);
        TimeProvider = options.TimeProvider;
        LoggerFactory = options.LoggerFactory;
        _context = new ClientContext(options, target, _watches, _states, _log);
        _requests = new RequestQueue(_context);
        _sessions = new SessionManager(_context, _requests);
        var connector = new Connector(_context, _requests, _sessions);
        _mover = new SessionMover(_context, _requests, connector);
        _connections = new ConnectionLoop(_context, _requests, _sessions, connector, _mover);
        _children = new ChildReader(this, _sessions, _requests, _chroot);
        _changes = new ChangeWatcher(this, _sessions, _requests, _context.Feeds, _chroot);
        PoolMonitor.Instance.Add(LoggerFactory, dependsOnPool: Transport is IClusterTransport);
        _connections.Start();
    }

    /// <inheritdoc/>
    public event Action<SessionStateChange>? StateChanged;

    /// <inheritdoc/>
    public SessionState State => _states.Current;

    /// <inheritdoc/>
    public ClientSession? Session => _requests.Session;

    /// <inheritdoc/>
    public TimeProvider TimeProvider { get; }

    /// <inheritdoc/>
    public long LastZxidSeen => _context.LastZxid.Value;

    /// <summary>The factory of the client's logger; null if it does not log.</summary>
    public ILoggerFactory? LoggerFactory { get; }

    /// <summary>Why no server is connected: the last failure of each server. Null while one is connected, and before the first
    /// failure.</summary>
    public string? ConnectFailure => _context.Failures.Description;

    internal string Chroot => _chroot;

    internal ChangeWatcher Changes => _changes;

    internal WatchTable Watches => _watches;

    /// <inheritdoc cref="Connecting.CacheEpoch.Token"/>
    internal CancellationToken CacheEpoch => _context.CacheEpoch.Token;

    internal CoordinationClientOptions Options => _context.Options;

    internal IClientTransport? Transport => _context.Options.Transport;

    internal AclDefaults DefaultAcl { get; }

    /// <summary>True from the beginning of the disposal. <see cref="State"/> changes only at its end.</summary>
    internal bool IsDisposed { get; private set; }

    /// <summary>Creates a client, and waits until it has a session.</summary>
    /// <param name="connectionString">The servers: <c>host:port,host:port/chroot</c>.</param>
    /// <param name="cancellationToken">Cancels the wait, and disposes the client.</param>
    public static Task<CoordinationClient> ConnectAsync(
        string connectionString, CancellationToken cancellationToken = default) =>
        ConnectAsync(new CoordinationClientOptions { ConnectionString = connectionString }, cancellationToken);

    /// <summary>Creates a client, and waits until it has a session. With <see cref="CoordinationClientOptions.AllowReadOnly"/>, a
    /// connection to a read-only server is sufficient.</summary>
    /// <param name="options">The options.</param>
    /// <param name="cancellationToken">Cancels the wait, and disposes the client.</param>
    /// <exception cref="AuthenticationFailedException">The server rejected the credentials.</exception>
    /// <exception cref="ConnectionLossException">No server was reached within
    /// <see cref="CoordinationClientOptions.InitialConnectTimeout"/>.</exception>
    public static async Task<CoordinationClient> ConnectAsync(
        CoordinationClientOptions options, CancellationToken cancellationToken = default)
    {
        var client = new CoordinationClient(options);
        try
        {
            await client._sessions.WaitForServerAsync(cancellationToken).ConfigureAwait(false);
            return client;
        }
        catch
        {
            await client.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<SessionStateChange> ReadStatesAsync(CancellationToken cancellationToken = default) =>
        _states.ReadAsync(cancellationToken);

    /// <inheritdoc/>
    public Task<ClientSession> ConnectedAsync(CancellationToken cancellationToken = default) =>
        _sessions.WaitForSessionAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask<CreatedZnode> CreateAsync(
        string path, ReadOnlyMemory<byte> data, CreateOptions? options = null, CancellationToken cancellationToken = default) =>
        _requests.SendAsync(CreateRequest.Take(_chroot, path, data, DefaultAcl.Apply(options)), cancellationToken);

    /// <inheritdoc/>
    public ValueTask DeleteAsync(
        string path, int version = ICoordinationClient.AnyVersion, CancellationToken cancellationToken = default) =>
        _requests.SendVoidAsync(DeleteRequest.Take(_chroot, path, version), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<Stat?> ExistsAsync(string path, CancellationToken cancellationToken = default) =>
        _requests.SendAsync(ExistsRequest.Take(_chroot, path, _watches, null), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<Stat?> ExistsAsync(
        string path, Action<WatchEvent> watcher, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(watcher);
        return _requests.SendAsync(ExistsRequest.Take(_chroot, path, _watches, watcher), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<Znode> GetDataAsync(string path, CancellationToken cancellationToken = default) =>
        _requests.SendAsync(GetDataRequest.Take(_chroot, path, _watches, null), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<Znode> GetDataAsync(
        string path, Action<WatchEvent> watcher, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(watcher);
        return _requests.SendAsync(GetDataRequest.Take(_chroot, path, _watches, watcher), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<Stat> SetDataAsync(
        string path, ReadOnlyMemory<byte> data, int version = ICoordinationClient.AnyVersion,
        CancellationToken cancellationToken = default) =>
        _requests.SendAsync(SetDataRequest.Take(_chroot, path, data, version), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<ZnodeChildren> GetChildrenAsync(string path, CancellationToken cancellationToken = default) =>
        _requests.SendAsync(GetChildrenRequest.Take(_chroot, path, _watches, null), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<ZnodeChildren> GetChildrenAsync(
        string path, Action<WatchEvent> watcher, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(watcher);
        return _requests.SendAsync(GetChildrenRequest.Take(_chroot, path, _watches, watcher), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<ZnodeAcl> GetAclAsync(string path, CancellationToken cancellationToken = default) =>
        _requests.SendAsync(new GetAclRequest(_chroot, path), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<Stat> SetAclAsync(
        string path, IEnumerable<Acl> acl, int version = ICoordinationClient.AnyVersion,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(acl);
        var setting = _requests.SendAsync(new SetAclRequest(_chroot, path, acl, version), cancellationToken);
        ParentAcls.Forget(this, path);
        return setting;
    }

    /// <inheritdoc/>
    public ValueTask SyncAsync(string path = "/", CancellationToken cancellationToken = default) =>
        _requests.SendVoidAsync(new SyncRequest(_chroot, path), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<TransactionResult>> CommitAsync(
        Transaction transaction, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return _requests.SendAsync(
            new MultiRequest(_chroot, DefaultAcl.OperationsOf(transaction), transaction.RequiredSession), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<ReadResult>> ReadAsync(ReadBatch batch, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(batch);
        return _requests.SendAsync(new MultiReadRequest(_chroot, [.. batch.Reads]), cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<IAsyncDisposable> WatchAsync(
        string path, AddWatchMode mode, Action<WatchEvent> watcher, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(watcher);
        var watch = new PersistentWatch(_requests, _watches, _chroot, path, AddWatchRequest.KindOf(mode), watcher);
        await _requests.SendVoidAsync(new AddWatchRequest(_chroot, path, mode, _watches, watch.Notify), cancellationToken)
            .ConfigureAwait(false);
        return watch;
    }

    /// <inheritdoc/>
    public void Forget(string path, Action<WatchEvent> watcher)
    {
        string serverPath = ChrootPath.ToServer(_chroot, path);
        bool wasThere = _watches.Remove(WatchKind.Data, serverPath, watcher)
            | _watches.Remove(WatchKind.Exists, serverPath, watcher) | _watches.Remove(WatchKind.Children, serverPath, watcher);
        if (wasThere)
        {
            _requests.SendIfConnected(
                new RemoveWatchesRequest(_chroot, path, WatcherType.Any), () => _watches.IsUnwatched(serverPath));
        }
    }

    /// <inheritdoc/>
    public async ValueTask<bool> RemoveWatchesAsync(
        string path, WatcherType type, CancellationToken cancellationToken = default)
    {
        try
        {
            await _requests.SendVoidAsync(new RemoveWatchesRequest(_chroot, path, type), cancellationToken).ConfigureAwait(false);
        }
        catch (CoordinationException exception) when (exception.Code == ErrorCode.NoWatcher)
        {
            return false;
        }
        _watches.RemoveAll(type, ChrootPath.ToServer(_chroot, path));
        return true;
    }

    /// <inheritdoc/>
    public ValueTask<bool> CheckWatchesAsync(
        string path, WatcherType type, CancellationToken cancellationToken = default) =>
        _requests.SendAsync(new CheckWatchesRequest(_chroot, path, type), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<string>> GetEphemeralsAsync(
        string prefix = "/", CancellationToken cancellationToken = default) =>
        _requests.SendAsync(new GetEphemeralsRequest(_chroot, prefix), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<int> CountDescendantsAsync(string path, CancellationToken cancellationToken = default) =>
        _requests.SendAsync(new CountDescendantsRequest(_chroot, path), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Identity>> WhoAmIAsync(CancellationToken cancellationToken = default) =>
        _requests.SendAsync(new WhoAmIRequest(), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<Znode> GetConfigurationAsync(CancellationToken cancellationToken = default) =>
        _requests.SendAsync(GetDataRequest.Take(string.Empty, "/zookeeper/config", _watches, null), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<Znode> ReconfigureAsync(
        string? joining, string? leaving, string? members = null, long fromConfiguration = -1,
        CancellationToken cancellationToken = default) =>
        _requests.SendAsync(new ReconfigRequest(joining, leaving, members, fromConfiguration), cancellationToken);

    /// <inheritdoc/>
    public ValueTask AddCredentialAsync(Credential credential, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(credential);
        var adding = _sessions.AddCredentialAsync(credential, cancellationToken);
        ParentAcls.ForgetAll(this);
        return adding;
    }

    /// <summary>Closes the session, which deletes its ephemeral znodes, and stops the client. If a server is connected, it answers
    /// the requests that were sent before; requests that are still waiting fail.</summary>
    public ValueTask DisposeAsync()
    {
        lock (_states)
            _disposal ??= CloseAsync();
        return new ValueTask(_disposal);
    }

    /// <inheritdoc/>
    public async ValueTask DeleteRecursiveAsync(
        string path, int version = ICoordinationClient.AnyVersion, CancellationToken cancellationToken = default)
    {
        if (await _sessions.HasAsync(Extension.DeleteTree, cancellationToken).ConfigureAwait(false))
        {
            await _requests.SendAsync(new DeleteTreeRequest(_chroot, path, version), cancellationToken).ConfigureAwait(false);
            return;
        }
        if (await ExistsAsync(path, cancellationToken).ConfigureAwait(false) is not { } stat)
            throw new NoNodeException("deleteTree", path);
        if (version != ICoordinationClient.AnyVersion && stat.Version != version)
            throw new BadVersionException("deleteTree", path, version);
        await this.DeleteTreeAsync(path, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<ZnodeChild> EnumerateChildrenAsync(
        string path, int pageSize = 1000, CancellationToken cancellationToken = default) =>
        _children.ReadAsync(path, string.Empty, pageSize, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<ZnodeChange> WatchChangesAsync(
        string path, long fromZxid = ICoordinationClient.FromNow, ChangeScope scope = ChangeScope.Tree,
        CancellationToken cancellationToken = default) =>
        _changes.WatchAsync(path, fromZxid, scope, cancellationToken);

    /// <summary>Writes a backup of the whole service to a stream. It contains all writes that were acknowledged before this call. The
    /// root of the connection string does not apply.</summary>
    /// <param name="destination">Receives the backup. After an exception, it is incomplete.</param>
    /// <param name="cancellationToken">Cancels the backup.</param>
    /// <exception cref="AccessDeniedException">The client is not the superuser.</exception>
    /// <exception cref="ConnectionLossException">The connection was lost.</exception>
    /// <exception cref="CoordinationException">The server is an Apache ZooKeeper (<see cref="ErrorCode.Unimplemented"/>), cannot read
    /// its data (<see cref="ErrorCode.SystemError"/>), is already writing several backups (<see cref="ErrorCode.LimitExceeded"/>), or
    /// has ended this one because the destination is too slow (<see cref="ErrorCode.RequestTimeout"/>).</exception>
    public Task BackupAsync(Stream destination, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        return BackupDownload.RunAsync(_sessions, _requests, destination, cancellationToken);
    }

    internal IAsyncEnumerable<ZnodeChild> EnumerateChildrenAfterAsync(
        string path, string after, int pageSize, CancellationToken cancellationToken) =>
        _children.ReadAsync(path, after, pageSize, cancellationToken);

    /// <inheritdoc cref="Connecting.CacheEpoch.IsBeforeMove"/>
    internal bool IsBeforeMove(CancellationToken epoch) => _context.CacheEpoch.IsBeforeMove(epoch);

    /// <summary>Keeps the client from moving its session by itself from now on.</summary>
    internal void Pin() => _context.IsPinned = true;

    /// <summary>Sends a request that another assembly defines.</summary>
    internal ValueTask<TResult> SendAsync<TResult>(PendingRequest<TResult> request, CancellationToken cancellationToken) =>
        _requests.SendAsync(request, cancellationToken);

    /// <summary>Waits for any server, and returns whether it is read-only.</summary>
    internal async Task<bool> IsServerReadOnlyAsync(CancellationToken cancellationToken)
    {
        await _sessions.WaitForServerAsync(cancellationToken).ConfigureAwait(false);
        lock (_context.Gate)
            return _requests.Connection is { IsReadOnly: true };
    }

    /// <summary>Whether the servers have an extension, which Apache ZooKeeper never does.</summary>
    internal async ValueTask<bool> HasAsync(Extension extension, CancellationToken cancellationToken) =>
        await _sessions.HasAsync(extension, cancellationToken).ConfigureAwait(false);

    /// <inheritdoc cref="RootCreation.EnsureAsync"/>
    internal ValueTask EnsureRootAsync(CreateOptions? options, CancellationToken cancellationToken, bool inherits = false) =>
        new RootCreation(this, _watches).EnsureAsync(options ?? CreateOptions.Persistent, inherits, cancellationToken);

    /// <summary>Reads the ACL of a znode whose path is not relative to the root of the connection string.</summary>
    internal ValueTask<ZnodeAcl> GetServerAclAsync(string path, CancellationToken cancellationToken) =>
        _requests.SendAsync(new GetAclRequest(string.Empty, path), cancellationToken);

    private async Task CloseAsync()
    {
        IsDisposed = true;
        PoolMonitor.Instance.Remove(LoggerFactory, dependsOnPool: Transport is IClusterTransport);
        await _mover.StopAsync().ConfigureAwait(false);
        await _sessions.CloseAsync().ConfigureAwait(false);
        await _connections.StopAsync().ConfigureAwait(false);
        await _sessions.DisposeAsync().ConfigureAwait(false);
        await _states.DisposeAsync().ConfigureAwait(false);
    }

    private void Raise(SessionStateChange change)
    {
        foreach (var listener in StateChanged?.GetInvocationList() ?? [])
        {
            try
            {
                ((Action<SessionStateChange>)listener)(change);
            }
            catch (Exception exception)
            {
                _log.ListenerFailed(exception);
            }
        }
    }
}
