using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Tree;
using Coordination.Inspection;
using Coordination.Inspection.Copying;
using Coordination.Storage.Backups;
using Coordination.Tool.Output;
using Coordination.Tool.Trees;

namespace Coordination.Tool.Commands.Backups;

/// <summary>Creates the znodes of a backup on running servers.</summary>
internal sealed class ClientRestore(CommandScope scope, BackupReader backup)
{
    private const string ServerRoot = "zookeeper";

    private readonly RepeatableWork _work = new();
    private long _ephemerals;
    private long _expiring;
    private long _quotas;

    /// <summary>Writes the znodes.</summary>
    /// <param name="resumes">Whether the servers may already have znodes.</param>
    /// <exception cref="ToolException">The servers have znodes.</exception>
    public async Task<int> RunAsync(bool resumes)
    {
        var client = await scope.ConnectAsync();
        if (!resumes)
        {
            var children = await client.GetChildrenAsync("/", scope.CancellationToken);
            if (children.Names.FirstOrDefault(static name => name != ServerRoot) is { } existing)
            {
                throw new ToolException(
                    ExitCode.ConditionFailed,
                    $"the servers already have znodes, such as /{existing}; --resume continues an interrupted restore");
            }
        }
        var update = new TreeUpdate(
            scope, client, new CopyLosses(), "Some znodes were written. The same command with --resume completes the restore.");
        await update.WriteAsync(ReadAsync(scope.CancellationToken), scope.CancellationToken);
        update.Report();
        Report();
        return BackupSummary.ReportOmission(backup);
    }

    private async IAsyncEnumerable<ZnodeContent> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (await backup.ReadAsync(cancellationToken) is { } rows)
        {
            _work.Add(rows.Znodes, rows.Counters.Keys);
            foreach (var znode in rows.Znodes)
            {
                if (ToContent(znode) is { } content)
                    yield return content;
            }
        }
    }

    private ZnodeContent? ToContent(ZnodeChange znode)
    {
        string path = Encoding.UTF8.GetString(znode.Path.Span);
        if (ServerPaths.Contains(path))
        {
            if (path.EndsWith("/zookeeper_limits", StringComparison.Ordinal))
                _quotas++;
            return null;
        }
        if (EphemeralType.SessionOf(znode.EphemeralOwner) != 0)
        {
            _ephemerals++;
            return null;
        }
        if (znode.EphemeralOwner != 0)
            _expiring++;
        return new ZnodeContent(path, znode.Data.GetValueOrDefault(), AclTable.Decode(znode.Acl.Span), znode.CreatedChildren > 0)
        {
            Counter = znode.CreatedChildren,
        };
    }

    private void Report()
    {
        Messages.Hint("The znodes have new versions, times and zxids.");
        Report(_ephemerals, "ephemeral znodes were left out");
        Report(_expiring, "containers and znodes with a time to live became persistent");
        Report(_quotas, "quotas were left out; 'coordination quota' sets them");
        _work.Report(keepsIds: false);
    }

    private static void Report(long count, string what)
    {
        if (count > 0)
            Messages.Hint(string.Create(CultureInfo.InvariantCulture, $"{count:N0} {what}."));
    }
}
