using System.Text;
using Coordination.Engine.Quotas;
using Coordination.Engine.Tree;
using Coordination.Migration.Files;
using Coordination.Protocol;

namespace Coordination.Migration.Checking;

/// <summary>Finds what silos do not support in the data of a ZooKeeper server.</summary>
internal static class DataCheck
{
    private const int DefaultMaxBuffer = 0xfffff;

    // The length of a path and other fields in a request.
    private const int Overhead = 1024;

    /// <exception cref="IOException">The data cannot be read.</exception>
    public static IEnumerable<Finding> Find(ServerFolder folder, CancellationToken cancellationToken)
    {
        using var server = ServerState.LoadRunning(folder, cancellationToken);
        var acls = new AclCheck();
        string? hardQuota = null;
        (string Path, int Length) largest = ("", 0);
        foreach (var znode in server.ReadTree().Read())
        {
            cancellationToken.ThrowIfCancellationRequested();
            var data = znode.Data.GetValueOrDefault().Span;
            if (data.Length > largest.Length)
                largest = (Encoding.UTF8.GetString(znode.Path.Span), data.Length);
            if (znode.AclSet)
                acls.Add(Encoding.UTF8.GetString(znode.Path.Span), AclTable.Decode(znode.Acl.Span));
            if (QuotaPath.TryFromLimits(znode.Path.Span, out var limited) && QuotaLimits.Parse(data) is var limits
                && (limits.CountLimit.IsHard || limits.BytesLimit.IsHard))
            {
                hardQuota ??= Encoding.UTF8.GetString(limited);
            }
        }
        foreach (string gap in server.Gaps)
            yield return new Finding("files", $"{gap}. If the server has a dataLogDir, name it with --data-log-dir");
        foreach (string warning in server.Warnings)
            yield return new Finding("files", warning);
        if (server.Sessions.Keys.Any(Server255.HasSession))
            yield return new Finding("sessions of server 255", "expire at the switch, because silos cannot have their ids");
        foreach (var finding in acls.Find())
            yield return finding;
        if (hardQuota is not null)
        {
            yield return new Finding(
                $"quota of {hardQuota}",
                "silos reject writes above a hard quota, ZooKeeper only with enforceQuota=true: see --enforce-quota");
        }
        if (largest.Length > DefaultMaxBuffer - Overhead)
            yield return new Finding(largest.Path, $"{largest.Length} bytes of data: set --jute-max-buffer as in jute.maxbuffer");
    }
}
