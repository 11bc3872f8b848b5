using System.Text.Json;
using Coordination.Engine.Requests;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Server.Fairness;
using Coordination.ZooKeeperFrontend.Sharing;

namespace Coordination.Hosting.Activity;

/// <summary>The znode in which all silos find the restrictions of clients. Its parent's ACL keeps clients from creating
/// it.</summary>
internal sealed class StoredRestrictions(
    Replica replica, ClientRestrictions restrictions, SlowedClients slowed, TimeProvider time, BackgroundTasks tasks)
{
    private static readonly byte[] _path = [.. "/zookeeper/config/restrictions"u8];
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private (long Mzxid, IReadOnlyList<Restriction> All) _parsed = (0, []);

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get("update of the restrictions");
        while (true)
        {
            task.Progressed(_interval);
            Apply();
            await Polling.PauseAsync(_interval, time, cancellationToken);
        }
    }

    /// <summary>Passes the restrictions that have not ended to the connections.</summary>
    /// <returns>Those restrictions, and the version of the znode if it exists.</returns>
    public (List<Restriction> Current, int? Version) Apply()
    {
        lock (_lock)
        {
            int? version = Read();
            var now = time.GetUtcNow();
            List<Restriction> current = [.. _parsed.All.Where(one => one.Until > now)];
            restrictions.Replace([.. current.Select(static one => (one.Client, one.Rate))]);
            slowed.ForgetLifted((client, reason) =>
                current.Exists(one => one.Client == client && (one.Rate == 0) == (reason == SlowReason.Block)));
            return (current, version);
        }
    }

    /// <summary>Returns the write that replaces a version of the znode.</summary>
    public static WriteOperation WriteOf(IEnumerable<Restriction> all, int? version)
    {
        var list = new RestrictionList([.. all.OrderBy(static one => one.Client, StringComparer.Ordinal)]);
        byte[] data = JsonSerializer.SerializeToUtf8Bytes(list, RestrictionJson.Default.RestrictionList);
        return version is { } expected
            ? new SetDataOperation(_path, data, expected)
            : new CreateOperation(_path, data, [Acl.ReadOnly], (int)CreateMode.Persistent, returnsStat: false);
    }

    // The superuser can write anything there. That must not end a silo.
    private static List<Restriction> Parse(byte[] data)
    {
        try
        {
            return
            [
                .. (JsonSerializer.Deserialize(data, RestrictionJson.Default.RestrictionList)?.Restrictions ?? [])
                    .Where(static one => one is { Client: not null, Rate: >= 0 }).DistinctBy(static one => one.Client),
            ];
        }
        catch (JsonException)
        {
            return [];
        }
    }

    private int? Read()
    {
        Stat? stat;
        byte[]? data;
        using (replica.Lock.EnterRead())
        {
            var node = replica.State.Tree.Find(_path);
            (stat, data) = (node?.Stat, node?.Mzxid == _parsed.Mzxid ? null : node?.Data.ToArray());
        }
        if (stat is null || data is not null)
            _parsed = (stat?.Mzxid ?? 0, data is null ? [] : Parse(data));
        return stat?.Version;
    }
}
