using System.Text;
using Coordination.Client;
using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Engine.Tree;
using Coordination.Inspection;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Trees;
using Coordination.Migration;
using Coordination.Protocol;
using Coordination.Storage.Backups;
using Coordination.Tool.Commands.Data;
using Coordination.Tool.Commands.Data.Files;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Backups;

/// <summary>Writes a backup of an Apache ZooKeeper, whose znodes it reads one after the other.</summary>
internal sealed class ClientBackup(CoordinationClient client)
{
    private const string QuotaPrefix = "/zookeeper/quota/";

    private readonly UnreadableZnodes _unreadable = new();
    private string? _firstUnreadable;
    private string? _firstMasked;
    private long _firstZxid;

    /// <summary>Writes the backup.</summary>
    public async Task WriteAsync(Stream destination, CancellationToken cancellationToken)
    {
        await client.SyncAsync(cancellationToken: cancellationToken);
        _firstZxid = client.LastZxidSeen;
        var state = new CheckpointState(0, _firstZxid, 0, Zxid.EpochOf(_firstZxid), LogFormat.InitialLevel);
        using var writer = new BackupWriter(destination, new BackupHeader(state, DateTimeOffset.UtcNow, BackupOrigin.Client));
        await foreach (var znode in new TreeReader(client) { WithData = true, WithAcl = true }.ReadAsync("/", cancellationToken))
        {
            if (ServerPaths.Contains(znode.Path) && !znode.Path.StartsWith(QuotaPrefix, StringComparison.Ordinal))
                continue;
            if (znode.Stat is not { } stat)
            {
                _unreadable.Add(znode.Path);
                _firstUnreadable ??= znode.Path;
                continue;
            }
            if (znode.Acl.Any(static entry => ZnodeParser.IsMasked(entry.Identity)))
                _firstMasked ??= znode.Path;
            Write(writer, znode, stat);
            if (znode.Depth == 0)
                WriteServerZnodes(writer);
        }
        if (_firstUnreadable is not null)
            writer.WriteOmission($"subtrees that its client could not read, such as {_firstUnreadable}");
        else if (_firstMasked is not null)
            writer.WriteOmission($"password hashes that the server hid in ACLs, such as that of {_firstMasked}");
        writer.Complete();
    }

    /// <summary>Reports what the backup lacks, and returns the exit code.</summary>
    public int Report()
    {
        Messages.Hint(
            "The server cannot write backups itself, so its znodes were read one after the other. Containers and znodes with a time to "
            + "live became persistent ones.");
        if (client.LastZxidSeen != _firstZxid)
            Messages.Hint("Other clients were active meanwhile, so the backup may combine znodes of different times.");
        if (_firstMasked is null)
            return _unreadable.Report();
        Messages.Error(
            $"the server hides password hashes in ACLs, such as that of {_firstMasked}: after a restore, only the superuser has these "
            + "permissions; use an identity that has the permission a");
        return _unreadable.Report(ExitCode.AccessDenied);
    }

    // A silo needs them to be as in a new service.
    private static void WriteServerZnodes(BackupWriter writer)
    {
        foreach (var znode in Genesis.Znodes().Skip(1))
            writer.Write(znode.ToRecord());
    }

    private static void Write(BackupWriter writer, TreeZnode znode, in Stat stat) => writer.Write(new ZnodeRecord
    {
        Path = Encoding.UTF8.GetBytes(znode.Path),
        Data = znode.Data.Span,
        HasData = !znode.Data.Equals(default),
        Acl = AclTable.Encode([.. znode.Acl]),
        Czxid = stat.Czxid,
        Mzxid = stat.Mzxid,
        Pzxid = stat.Pzxid,
        Ctime = stat.Ctime,
        Mtime = stat.Mtime,
        Version = stat.Version,
        Aversion = stat.Aversion,
        // ZooKeeper counts the creates and the deletes of children.
        CreatedChildren = SequenceCounters.Of(stat),
        // A restore deletes the ephemerals of any session, but would keep a znode with a time to live.
        EphemeralOwner = Server255.HasSession(stat.EphemeralOwner) ? stat.EphemeralOwner & long.MaxValue : stat.EphemeralOwner,
    });
}
