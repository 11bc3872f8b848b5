using System.Text;
using Coordination.Engine.Quotas;
using Coordination.Engine.Tree;
using Coordination.Migration.Checking;
using Coordination.Protocol;
using Coordination.Storage.Backups;

namespace Coordination.Migration.Exporting;

/// <summary>Finds what Apache ZooKeeper cannot represent, or only with a setting.</summary>
internal sealed class ExportCheck
{
    private const int DefaultMaxBuffer = 0xfffff;

    private readonly Dictionary<string, (string First, int Count)> _problems = [];
    private readonly HashSet<string> _quotas = [];

    public void Add(BackupRows rows)
    {
        foreach (var session in rows.Sessions.Where(static session => !session.HasZooKeeperPassword))
            Add($"session 0x{session.Id:x}", "ZooKeeper rejects the password, so the session expires: see --zookeeper-passwords");
        foreach (string counter in rows.Counters.Keys.Where(static name => !ImportedCopy.IsMarker(name)))
            Add($"counter {counter}", "omitted, because ZooKeeper has no sequencer grains");
        foreach (var znode in rows.Znodes)
        {
            var data = znode.Data.GetValueOrDefault().Span;
            if (EphemeralType.IsTimeToLive(znode.EphemeralOwner))
                Add(Encoding.UTF8.GetString(znode.Path.Span), "a time to live needs extendedTypesEnabled=true");
            if (data.Length > DefaultMaxBuffer)
                Add(Encoding.UTF8.GetString(znode.Path.Span), "so much data needs a larger jute.maxbuffer");
            if (QuotaPath.TryFromLimits(znode.Path.Span, out var limited))
                AddQuota(Encoding.UTF8.GetString(limited), QuotaLimits.Parse(data));
        }
    }

    public IEnumerable<Finding> Find() =>
    [
        .. _problems.Select(static problem => new Finding(
            problem.Value.First + (problem.Value.Count > 1 ? $" and {problem.Value.Count - 1} more" : ""), problem.Key)),
        .. _quotas.Where(IsNested).Select(static path => new Finding($"quota of {path}", "ZooKeeper ignores the quotas above it")),
    ];

    private void AddQuota(string path, QuotaLimits limits)
    {
        _quotas.Add(path);
        if (limits.CountLimit.IsHard || limits.BytesLimit.IsHard)
            Add($"quota of {path}", "a hard limit needs enforceQuota=true");
    }

    private bool IsNested(string path) => Enumerable.Range(0, path.Length).Any(i => path[i] == '/' && _quotas.Contains(path[..i]));

    private void Add(string subject, string problem) =>
        _problems[problem] = _problems.TryGetValue(problem, out var known) ? (known.First, known.Count + 1) : (subject, 1);
}
