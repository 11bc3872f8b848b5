using System.Text;
using Coordination.Client;
using Coordination.Engine.Quotas;
using Coordination.Inspection;
using Coordination.Inspection.Trees;
using Coordination.Protocol;
using Coordination.Tool.Commands;

namespace Coordination.Tool.Quotas;

/// <summary>The quotas of a server, which are znodes below <c>/zookeeper/quota</c>, as zkCli writes them.</summary>
/// <param name="client">A client without a root, because quotas have absolute paths.</param>
internal sealed class QuotaStore(ICoordinationClient client)
{
    private const string Folder = "/zookeeper/quota";
    private const string LimitsName = "/zookeeper_limits";
    private const string StatsName = "/zookeeper_stats";

    /// <summary>The subtree whose limits a znode has; null for other znodes.</summary>
    public static string? SubtreeOf(string path) =>
        QuotaPath.TryFromLimits(Encoding.UTF8.GetBytes(path), out var subtree) ? Encoding.UTF8.GetString(subtree) : null;

    /// <summary>Lists all quotas.</summary>
    public async Task<List<Quota>> ListAsync(CancellationToken cancellationToken)
    {
        var quotas = new List<Quota>();
        var limits = QuotaLimits.None;
        await foreach (var znode in new TreeReader(client) { WithData = true }.ReadAsync(Folder, cancellationToken))
        {
            var text = znode.Data.Span;
            // The limits come before the usage in the order of names.
            if (znode.Path.EndsWith(LimitsName, StringComparison.Ordinal))
                limits = QuotaLimits.Parse(text);
            else if (znode.Path.EndsWith(StatsName, StringComparison.Ordinal))
                quotas.Add(new Quota(znode.Path[Folder.Length..^StatsName.Length], limits, QuotaLimits.Parse(text)));
        }
        return quotas;
    }

    /// <summary>Sets the limits of a subtree.</summary>
    /// <exception cref="ToolException">Another quota applies to a part of it, or it to a part of another.</exception>
    public async Task SetAsync(string path, QuotaLimits limits, CancellationToken cancellationToken)
    {
        var quotas = await ListAsync(cancellationToken);
        if (quotas.Any(quota => quota.Path == path))
        {
            await client.SetDataAsync(Folder + path + LimitsName, limits.Format(), cancellationToken: cancellationToken);
            return;
        }
        if (quotas.Find(quota => IsBelow(path, quota.Path) || IsBelow(quota.Path, path)) is { } other)
            throw new ToolException(ExitCode.ConditionFailed, $"{other.Path} has a quota, and ZooKeeper allows only one on a path");
        if (await client.ExistsAsync(path, cancellationToken) is null)
            throw new NoNodeException("exists", path);
        const string Remedy = "log in with all permissions for it";
        await MissingParents.CreateAsync(client, Folder + path + LimitsName, null, Remedy, cancellationToken);
        var parent = await ParentAcl.ReadAsync(client, Folder + path + LimitsName, cancellationToken);
        var options = new CreateOptions { Acl = parent.Copy(Remedy) };
        await client.BeginTransaction()
            .Create(Folder + path + LimitsName, limits.Format(), options)
            .Create(Folder + path + StatsName, "count=0,bytes=0"u8.ToArray(), options)
            .CommitAsync(cancellationToken);
    }

    /// <summary>Removes the quota of a subtree.</summary>
    public async Task DeleteAsync(string path, CancellationToken cancellationToken)
    {
        await client.BeginTransaction()
            .Delete(Folder + path + LimitsName)
            .Delete(Folder + path + StatsName)
            .CommitAsync(cancellationToken);
        for (string? empty = path; empty is not (null or "/"); empty = Paths.Parent(empty))
        {
            try
            {
                await client.DeleteAsync(Folder + empty, cancellationToken: cancellationToken);
            }
            catch (Exception exception) when (exception is NotEmptyException or NoNodeException)
            {
                // Another quota needs it, or another client has deleted it.
                return;
            }
        }
    }

    private static bool IsBelow(string path, string parent) => path.StartsWith(parent + "/", StringComparison.Ordinal);
}
