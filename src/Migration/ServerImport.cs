using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Engine.Tree;
using Coordination.Migration.Files;
using Coordination.Migration.Replaying;
using Coordination.Server.Backups;
using Coordination.Server.Sessions;
using Coordination.Storage.Backups;

namespace Coordination.Migration;

/// <summary>Converts the state of a ZooKeeper server to the content of a new store, with its sessions.</summary>
internal sealed class ServerImport
{
    private const int MaxRows = 8192;
    private const int MaxBytes = 16 << 20;
    private const int MaxAhead = 2;

    private readonly ZooKeeperFolders? _folders;
    private readonly ServerState _server;
    private readonly bool _isFollowed;
    private readonly ReplayedTree _tree;
    private readonly KeyValuePair<long, int>[] _sessions;

    private int? _voters;

    /// <summary>Imports a stopped server. The store begins a new epoch.</summary>
    /// <param name="folders">The folders that contain the server's.</param>
    /// <param name="server">The state of the latest server.</param>
    /// <param name="now">The current time.</param>
    public ServerImport(ZooKeeperFolders folders, ServerState server, DateTimeOffset now)
        : this(folders, server, FirstZxid(folders.Epoch, server, now), isFollowed: false, now)
    {
    }

    /// <summary>Imports the state of a running ensemble into the store of its follower, which is at a zxid.</summary>
    public ServerImport(ServerState server, long zxid, DateTimeOffset now)
        : this(null, server, zxid, isFollowed: true, now)
    {
    }

    private ServerImport(ZooKeeperFolders? folders, ServerState server, long zxid, bool isFollowed, DateTimeOffset now)
    {
        _folders = folders;
        _server = server;
        _isFollowed = isFollowed;
        _tree = server.ReadTree(isFollowed);
        // Silos cannot have the others.
        _sessions = [.. server.Sessions.Where(static session => !EphemeralType.IsReserved(session.Key))];
        var (log, state) = NewLog.BeginAt(zxid, LogFormat.InitialLevel, now);
        Content = new RestoredContent(log, state, ReadAheadAsync(ReadChanges(state)));
    }

    /// <summary>The content, whose changes can be read once.</summary>
    public RestoredContent Content { get; }

    /// <summary>Receives the reason if other servers may have later writes. If it throws, the content stays incomplete.</summary>
    public Action<string>? OnMinority { get; init; }

    public int SessionCount => _sessions.Length;

    /// <summary>The number of znodes that were read.</summary>
    public long ZnodeCount { get; private set; }

    /// <summary>Imports the folder that a majority of the voters have chosen in a switch in place.</summary>
    /// <param name="server">The state of that folder.</param>
    /// <param name="highestEpoch">ZooKeeper's highest epoch on that majority. The store begins a later one.</param>
    /// <param name="now">The current time.</param>
    public static ServerImport OfSwitch(ServerState server, long highestEpoch, DateTimeOffset now) =>
        new(null, server, FirstZxid(highestEpoch, server, now), isFollowed: false, now);

    /// <summary>Returns what the operator should know, after all changes were read.</summary>
    public IReadOnlyList<string> FindWarnings()
    {
        List<string> warnings = [.. _server.Gaps, .. _server.Warnings];
        if (_folders?.GetMinorityWarning(_voters) is { } missing)
            warnings.Add(missing);
        if (_server.Sessions.Count - _sessions.Length is > 0 and var dropped)
        {
            warnings.Add(
                $"{dropped} sessions have ids that silos cannot have, such as those of server 255. They expire at the switch, and "
                + "their ephemeral znodes are deleted");
        }
        if (_tree.Orphans > 0)
            warnings.Add($"{_tree.Orphans} znodes are omitted, because their parents are missing");
        return warnings;
    }

    private static long FirstZxid(long highestEpoch, ServerState server, DateTimeOffset now) =>
        Zxid.FirstOf(NewLog.EpochAfterZooKeeper(Math.Max(highestEpoch, Zxid.EpochOf(server.LastZxid)), now));

    private static bool IsOurs(ZnodeChange znode) => ServerZnodes.Contains(znode.Path.Span);

    // Lines "server.1=host:2888:3888:participant;2181".
    private static int? CountVoters(ReadOnlySpan<byte> config)
    {
        int count = 0;
        foreach (var line in config.Split((byte)'\n'))
        {
            if (config[line].StartsWith("server."u8) && config[line].IndexOf(":observer"u8) < 0)
                count++;
        }
        return count == 0 ? null : count;
    }

    private static CheckpointDelta Delta(
        CheckpointState state, IReadOnlyCollection<ZnodeChange> znodes, IReadOnlyDictionary<long, SessionRecord?> sessions,
        Dictionary<string, long>? counters = null) => new()
    {
        Base = state,
        Target = state,
        Znodes = znodes,
        Sessions = sessions,
        Counters = counters ?? [],
    };

    // One thread reads and sorts, while the caller fills the database.
    private static async IAsyncEnumerable<CheckpointDelta> ReadAheadAsync(
        IEnumerable<CheckpointDelta> changes, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var channel = Channel.CreateBounded<CheckpointDelta>(MaxAhead);
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var reading = Task.Run(() => ReadAsync(changes, channel.Writer, stopping.Token), CancellationToken.None);
        try
        {
            await foreach (var delta in channel.Reader.ReadAllAsync(cancellationToken))
                yield return delta;
        }
        finally
        {
            await stopping.CancelAsync();
            await reading;
        }
    }

    private static async Task ReadAsync(
        IEnumerable<CheckpointDelta> changes, ChannelWriter<CheckpointDelta> writer, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var delta in changes)
                await writer.WriteAsync(delta, cancellationToken);
            writer.Complete();
        }
        catch (Exception e)
        {
            // The caller receives it.
            writer.Complete(e);
        }
    }

    // Clients such as Curator would connect to the servers in the original configuration.
    private bool IsImported(ZnodeChange znode)
    {
        if (znode.Path.Span.SequenceEqual(ServerZnodes.Config))
            _voters = CountVoters(znode.Data.GetValueOrDefault().Span);
        return !IsOurs(znode);
    }

    private IEnumerable<CheckpointDelta> ReadChanges(CheckpointState state)
    {
        foreach (var sessions in _sessions.Chunk(MaxRows))
        {
            yield return Delta(state, [], sessions.ToDictionary(
                static session => session.Key,
                session => (SessionRecord?)new SessionRecord(
                    session.Key, ZooKeeperPassword.Of(session.Key), session.Value, state.Zxid, Guid.Empty)));
        }
        var batch = new List<ZnodeChange>();
        int bytes = 0;
        foreach (var znode in _tree.Read().Where(IsImported).Concat(Genesis.Znodes().Where(IsOurs)))
        {
            bool isPatch = znode.Kind == ZnodeChangeKind.Patch;
            // A database may write the kinds of a batch in another order.
            if (batch.Count == MaxRows || bytes >= MaxBytes || (batch.Count > 0 && isPatch != (batch[0].Kind == ZnodeChangeKind.Patch)))
            {
                yield return Delta(state, batch, new Dictionary<long, SessionRecord?>());
                batch = [];
                bytes = 0;
            }
            batch.Add(znode);
            bytes += znode.Data?.Length ?? 0;
            ZnodeCount += isPatch ? 0 : 1;
        }
        // A follower receives later transactions, too, so its last zxid of ZooKeeper is not known yet.
        Dictionary<string, long> counters = _isFollowed
            ? new() { [ImportedCopy.FollowerCounter] = 1 }
            : new() { [ImportedCopy.ZxidCounter] = _server.LastZxid };
        yield return Delta(state, batch, new Dictionary<long, SessionRecord?>(), counters);
        // Only the whole tree shows how many voters the ensemble has.
        if (_folders?.GetMinorityWarning(_voters) is { } minority)
            OnMinority?.Invoke(minority);
    }
}
