using Coordination.Protocol;

namespace Coordination.Client;

/// <summary>A client of Coordination or Apache ZooKeeper: all operations of ZooKeeper, and the extensions of
/// Coordination.</summary>
/// <remarks>Thread-safe. Requests are carried out in the order of the calls; those that are made without awaiting the previous one
/// are sent together. While the connection is lost, new requests wait for the next one. Reads without a response are sent again. So
/// are writes, if the servers support repeated writes as Coordination does; otherwise they fail with
/// <see cref="ConnectionLossException"/>, since they may have been applied. Do not change the data of a request before it
/// completes. A cancelled request may still be applied. <para>Operations fail with a <see cref="CoordinationException"/> or one of
/// its subclasses. Besides the exceptions listed for each operation, every request can fail with
/// <see cref="ConnectionLossException"/>, <see cref="SessionExpiredException"/> if its session has ended,
/// <see cref="AccessDeniedException"/>, <see cref="ReadOnlyServerException"/> for a write, and
/// <see cref="ObjectDisposedException"/>. A path that does not start with a slash causes an <see cref="ArgumentException"/>; the
/// server rejects other invalid paths with <see cref="ErrorCode.BadArguments"/>.</para></remarks>
public interface ICoordinationClient : IAsyncDisposable
{
    /// <summary>Matches any version, where an operation expects one.</summary>
    const int AnyVersion = -1;

    /// <summary>Watches only future changes, instead of those after a zxid.</summary>
    const long FromNow = -1;

    /// <summary>The state of the connection and the session.</summary>
    SessionState State { get; }

    /// <summary>The current session; null if there is none.</summary>
    ClientSession? Session { get; }

    /// <summary>The highest zxid that this client has received from a server; 0 before the first response.</summary>
    long LastZxidSeen { get; }

    /// <summary>The clock that the client uses.</summary>
    TimeProvider TimeProvider { get; }

    /// <summary>Raised when <see cref="State"/> changes. The handlers are called for one change at a time.</summary>
    event Action<SessionStateChange>? StateChanged;

    /// <summary>Returns the current state and all later changes, until the client is disposed. If the reader falls more than 256
    /// changes behind, it misses the oldest ones.</summary>
    IAsyncEnumerable<SessionStateChange> ReadStatesAsync(CancellationToken cancellationToken = default);

    /// <summary>Waits until a session is connected to a read-write server.</summary>
    /// <exception cref="AuthenticationFailedException">The server rejected the credentials.</exception>
    Task<ClientSession> ConnectedAsync(CancellationToken cancellationToken = default);

    /// <summary>Creates a znode.</summary>
    /// <param name="path">The path. A counter is appended to it in sequential modes.</param>
    /// <param name="data">The data.</param>
    /// <param name="options">The mode and the ACL; null for a persistent znode with the client's default ACL.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="NodeExistsException">The znode already exists.</exception>
    /// <exception cref="NoNodeException">The parent does not exist.</exception>
    ValueTask<CreatedZnode> CreateAsync(
        string path, ReadOnlyMemory<byte> data, CreateOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Deletes a znode without children.</summary>
    /// <param name="path">The znode.</param>
    /// <param name="version">The expected version; -1 for any.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="NoNodeException">The znode does not exist.</exception>
    /// <exception cref="BadVersionException">The znode has another version.</exception>
    /// <exception cref="NotEmptyException">The znode has children.</exception>
    ValueTask DeleteAsync(string path, int version = AnyVersion, CancellationToken cancellationToken = default);

    /// <summary>Checks whether a znode exists.</summary>
    /// <returns>The znode's Stat; null if it does not exist.</returns>
    ValueTask<Stat?> ExistsAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Checks whether a znode exists, and sets a one-shot watch for its creation, deletion and data.</summary>
    /// <param name="path">The znode.</param>
    /// <param name="watcher">Called once: at the first change, or when the session ends. It is called before the client returns any
    /// response that reflects the change, and all later responses wait for it, so it must not block.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The znode's Stat; null if it does not exist.</returns>
    ValueTask<Stat?> ExistsAsync(string path, Action<WatchEvent> watcher, CancellationToken cancellationToken = default);

    /// <summary>Reads a znode's data and Stat.</summary>
    /// <exception cref="NoNodeException">The znode does not exist.</exception>
    ValueTask<Znode> GetDataAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Reads a znode's data and Stat, and sets a one-shot watch for its data and deletion.</summary>
    /// <param name="path">The znode.</param>
    /// <param name="watcher">Called at the first change, or when the session ends, as for
    /// <see cref="ExistsAsync(string, Action{WatchEvent}, CancellationToken)"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="NoNodeException">The znode does not exist. No watch is set.</exception>
    ValueTask<Znode> GetDataAsync(string path, Action<WatchEvent> watcher, CancellationToken cancellationToken = default);

    /// <summary>Sets a znode's data.</summary>
    /// <param name="path">The znode.</param>
    /// <param name="data">The data.</param>
    /// <param name="version">The expected version; -1 for any.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The znode's new Stat.</returns>
    /// <exception cref="NoNodeException">The znode does not exist.</exception>
    /// <exception cref="BadVersionException">The znode has another version: another client has changed it.</exception>
    ValueTask<Stat> SetDataAsync(
        string path, ReadOnlyMemory<byte> data, int version = AnyVersion, CancellationToken cancellationToken = default);

    /// <summary>Reads the names of a znode's children.</summary>
    /// <exception cref="NoNodeException">The znode does not exist.</exception>
    ValueTask<ZnodeChildren> GetChildrenAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Reads the names of a znode's children, and sets a one-shot watch for created and deleted children and for the
    /// znode's deletion.</summary>
    /// <param name="path">The znode.</param>
    /// <param name="watcher">Called at the first change, or when the session ends, as for
    /// <see cref="ExistsAsync(string, Action{WatchEvent}, CancellationToken)"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="NoNodeException">The znode does not exist. No watch is set.</exception>
    ValueTask<ZnodeChildren> GetChildrenAsync(
        string path, Action<WatchEvent> watcher, CancellationToken cancellationToken = default);

    /// <summary>Reads a znode's ACL and Stat.</summary>
    /// <exception cref="NoNodeException">The znode does not exist.</exception>
    ValueTask<ZnodeAcl> GetAclAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Sets a znode's ACL.</summary>
    /// <param name="path">The znode.</param>
    /// <param name="acl">The ACL.</param>
    /// <param name="version">The expected version of the ACL (<see cref="Stat.Aversion"/>); -1 for any.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The znode's new Stat.</returns>
    /// <exception cref="NoNodeException">The znode does not exist.</exception>
    /// <exception cref="BadVersionException">The ACL has another version.</exception>
    /// <exception cref="CoordinationException">The ACL is invalid (<see cref="ErrorCode.InvalidAcl"/>).</exception>
    ValueTask<Stat> SetAclAsync(
        string path, IEnumerable<Acl> acl, int version = AnyVersion, CancellationToken cancellationToken = default);

    /// <summary>Waits until the server has applied all writes that were acknowledged to any client before this call. Later reads
    /// reflect them.</summary>
    /// <param name="path">Any path; ZooKeeper requires one.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    ValueTask SyncAsync(string path = "/", CancellationToken cancellationToken = default);

    /// <summary>Applies all operations of a transaction, or none.</summary>
    /// <exception cref="TransactionFailedException">An operation was rejected, so none was applied.</exception>
    ValueTask<IReadOnlyList<TransactionResult>> CommitAsync(
        Transaction transaction, CancellationToken cancellationToken = default);

    /// <summary>Carries out the reads of a batch at a single point in time. Each read that fails has its own result. Requires
    /// ZooKeeper 3.6.</summary>
    ValueTask<IReadOnlyList<ReadResult>> ReadAsync(ReadBatch batch, CancellationToken cancellationToken = default);

    /// <summary>Sets a persistent watch, which remains across lost connections and ended sessions until the returned object is
    /// disposed. Requires ZooKeeper 3.6.</summary>
    /// <param name="path">The znode. It need not exist.</param>
    /// <param name="mode">Whether to watch the znode and its children, or all descendants.</param>
    /// <param name="watcher">Called at each change, and when changes may have been missed. It must not block; see
    /// <see cref="ExistsAsync(string, Action{WatchEvent}, CancellationToken)"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    ValueTask<IAsyncDisposable> WatchAsync(
        string path, AddWatchMode mode, Action<WatchEvent> watcher, CancellationToken cancellationToken = default);

    /// <summary>Removes all watches of a kind that this client has on a path, without notifying the watchers.</summary>
    /// <returns>Whether there were any watches.</returns>
    ValueTask<bool> RemoveWatchesAsync(string path, WatcherType type, CancellationToken cancellationToken = default);

    /// <summary>Removes a one-shot watcher, and the server's watch if no other watcher needs it. Does not wait for the
    /// server.</summary>
    void Forget(string path, Action<WatchEvent> watcher);

    /// <summary>Checks whether this client has a watch of a kind on the server.</summary>
    ValueTask<bool> CheckWatchesAsync(string path, WatcherType type, CancellationToken cancellationToken = default);

    /// <summary>Lists the session's ephemeral znodes whose paths start with a prefix. Requires ZooKeeper 3.6.</summary>
    ValueTask<IReadOnlyList<string>> GetEphemeralsAsync(string prefix = "/", CancellationToken cancellationToken = default);

    /// <summary>Counts the descendants of a znode. Requires ZooKeeper 3.6.</summary>
    /// <exception cref="NoNodeException">The znode does not exist.</exception>
    ValueTask<int> CountDescendantsAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Lists the identities of the connection. Requires ZooKeeper 3.7.</summary>
    ValueTask<IReadOnlyList<Identity>> WhoAmIAsync(CancellationToken cancellationToken = default);

    /// <summary>Reads the configuration of the ensemble, which is empty for a standalone server. The root of the connection string
    /// does not apply.</summary>
    ValueTask<Znode> GetConfigurationAsync(CancellationToken cancellationToken = default);

    /// <summary>Changes the members of the ensemble.</summary>
    /// <param name="joining">The servers to add, separated by commas: <c>server.N=...</c>; null for none.</param>
    /// <param name="leaving">The numbers of the servers to remove, separated by commas; null for none.</param>
    /// <param name="members">All servers, as an alternative to <paramref name="joining"/> and <paramref name="leaving"/>; otherwise
    /// null.</param>
    /// <param name="fromConfiguration">The expected <c>version</c> of the configuration from <see cref="GetConfigurationAsync"/>;
    /// -1 for any.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The new configuration.</returns>
    /// <exception cref="CoordinationException">The server is standalone, or does not allow reconfiguration
    /// (<see cref="ErrorCode.ReconfigDisabled"/>).</exception>
    ValueTask<Znode> ReconfigureAsync(
        string? joining, string? leaving, string? members = null, long fromConfiguration = -1,
        CancellationToken cancellationToken = default);

    /// <summary>Adds an identity to the current connection and to all later ones.</summary>
    /// <exception cref="AuthenticationFailedException">The server rejected the credential and closes the connection. The client
    /// reconnects without it.</exception>
    ValueTask AddCredentialAsync(Credential credential, CancellationToken cancellationToken = default);

    /// <summary>Deletes a znode and all its descendants.</summary>
    /// <remarks>Coordination deletes everything in one transaction. On Apache ZooKeeper, the client deletes one znode at a time,
    /// starting with the leaves: other clients can see a partly deleted tree, znodes that they create in the meantime are deleted,
    /// too, and a failure leaves the rest.</remarks>
    /// <param name="path">The znode.</param>
    /// <param name="version">The expected version of the znode itself; -1 for any.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="NoNodeException">The znode does not exist.</exception>
    /// <exception cref="BadVersionException">The znode has another version.</exception>
    /// <exception cref="AccessDeniedException">One of the znodes must not be deleted.</exception>
    /// <exception cref="CoordinationException">Coordination deletes at most 10,000 znodes at once
    /// (<see cref="ErrorCode.LimitExceeded"/>). Nothing was deleted; delete subtrees first.</exception>
    ValueTask DeleteRecursiveAsync(string path, int version = AnyVersion, CancellationToken cancellationToken = default);

    /// <summary>Reads a znode's children with their data and Stat, page by page, in the byte order of their names.</summary>
    /// <remarks>On Coordination, the list of names is that of one zxid (<see cref="ZnodeChild.AsOfZxid"/>), and each child states
    /// whether it has changed since. If the server has released the list, for example after a minute without a request, the
    /// remaining pages are those of a later zxid. Pass the zxid to <see cref="WatchChangesAsync"/> to receive later changes. On
    /// Apache ZooKeeper, the client reads all names at once and then each child separately.</remarks>
    /// <param name="path">The znode.</param>
    /// <param name="pageSize">How many children to request at once, at least 1. The server returns at most 1024.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    /// <exception cref="NoNodeException">The znode does not exist.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The page size is less than 1.</exception>
    IAsyncEnumerable<ZnodeChild> EnumerateChildrenAsync(
        string path, int pageSize = 1000, CancellationToken cancellationToken = default);

    /// <summary>Watches a znode or a tree, and returns each change with the previous data.</summary>
    /// <remarks>On Coordination, each change is returned exactly once, across lost connections, ended sessions and other servers:
    /// the server reads missed changes from its log. If the log no longer contains them, the stream contains one
    /// <see cref="ZnodeChangeKind.HistoryLost"/>. To resume in another process, store the zxid of the last change that you have
    /// processed. <para>On Apache ZooKeeper, the client sets a persistent watch and reads the znode at each event. The stream then
    /// starts with <see cref="ZnodeChangeKind.HistoryLost"/>, and contains another one after each lost connection. Changes in quick
    /// succession may return the same data, previous data is unknown, and changes of ACLs are not reported.</para> <para>Changes of
    /// znodes that the client must not read are omitted. The stream ends only when it is cancelled or the client is
    /// disposed.</para></remarks>
    /// <param name="path">The znode. It need not exist.</param>
    /// <param name="fromZxid">Returns the changes after this zxid; <see cref="FromNow"/> for future changes only.</param>
    /// <param name="scope">Whether to watch only the znode, or its descendants, too.</param>
    /// <param name="cancellationToken">Ends the stream.</param>
    /// <exception cref="CoordinationException">The path is invalid, or the server's memory for clients is short and the connection
    /// already has 256 streams (<see cref="ErrorCode.LimitExceeded"/>).</exception>
    /// <exception cref="AuthenticationFailedException">The servers no longer accept the client's credentials.</exception>
    /// <exception cref="ObjectDisposedException">The client was disposed.</exception>
    IAsyncEnumerable<ZnodeChange> WatchChangesAsync(
        string path, long fromZxid = FromNow, ChangeScope scope = ChangeScope.Tree, CancellationToken cancellationToken = default);
}
