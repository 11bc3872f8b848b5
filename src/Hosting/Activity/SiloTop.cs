using System.Net;
using System.Text.Json.Serialization;
using Coordination.Engine.Security;
using Coordination.Hosting.Http.ConsoleHosting;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Activity;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.Hosting.Activity;

/// <summary>A query with the identities to which ACLs apply, as one silo passes it to the others.</summary>
internal sealed record SiloTopQuery(string Path, TopOrder By, Identity[] Reader);

[JsonSerializable(typeof(SiloTopQuery))]
internal sealed partial class SiloTopJson : JsonSerializerContext;

/// <summary>Ranks the clients and paths in the samples of this silo.</summary>
internal sealed class SiloTop(ActivityRecorder recorder, Replica replica, string server)
{
    // More than a report shows, since a path that is busy on the whole need not be among the first on each silo.
    private const int MaxRows = 3 * TopQuery.MaxLimit;
    private const int MaxIdentityLength = SampledCaller.MaxIdentityLength;

    public TopReport Read(SiloTopQuery query)
    {
        var (samples, seconds) = recorder.Read();
        var visible = new VisiblePaths(replica, query.Path, query.Reader);
        var clients = new Dictionary<(long Session, string? Peer), TopClient>();
        var cells = new Dictionary<((long, string?) Client, string? Path), Rates>();
        bool hasHidden = false;
        // Newest first, so that a client has its latest address and name.
        foreach (var sample in Enumerable.Reverse(samples))
        {
            string? path = sample.Znode is ({ } bytes, var isBelow) ? visible.FindRow(bytes, sample.Zxid, isBelow) : null;
            // In a subtree, the sums would reveal who uses the znodes that may not be read.
            if (path is null && query.Path != "/")
                continue;
            hasHidden |= path is null && sample.Znode.Path is not null;
            long session = sample.Remote is IInProcessEndPoint ? -1 : sample.Caller.SessionId;
            var client = (session, session == 0 ? string.Join(' ', sample.Caller.Peer.Select(Principal.NameOf)) : null);
            if (!clients.ContainsKey(client))
                clients[client] = Describe(sample);
            double weight = 1 / (sample.Probability * seconds);
            var (requests, size, watches, errors) = sample.Usage;
            cells[(client, path)] = cells.GetValueOrDefault((client, path), Rates.Zero)
                + new Rates(requests * weight, size * weight, watches * weight, errors * weight);
        }
        return new TopReport(
            (int)Math.Round(seconds), TopRanking.Sum(cells.Values),
            TopRanking.Clients(
                cells.Select(cell => new BusyClient(clients[cell.Key.Client], cell.Value, cell.Key.Path, 1)), query.By, MaxRows),
            TopRanking.Paths(
                cells.Where(static cell => cell.Key.Path is not null)
                    .Select(cell => new BusyPath(cell.Key.Path!, cell.Value, clients[cell.Key.Client], 1)),
                query.By, MaxRows),
            hasHidden ? ["Paths that you may not read are left out."] : []);
    }

    // The page of sessions does not list the console's own, so its visitors are not named here either.
    private TopClient Describe(in ActivitySample sample)
    {
        if (sample.Remote is IInProcessEndPoint)
            return new TopClient(null, null, "console and HTTP API", [], server);
        var caller = sample.Caller;
        var identities = SiloReporter.NamesOf(caller.SharingIdentities).Take(SampledCaller.MaxIdentities)
            .Select(static name => name.Length > MaxIdentityLength ? $"{name[..MaxIdentityLength]}…" : name);
        string peer = caller.Peer is [var ip, ..] ? ip.Id : "through Orleans";
        return new TopClient(
            caller.SessionId == 0 ? null : $"0x{caller.SessionId:x}", caller.ClientName,
            sample.Remote is IPEndPoint address ? address.ToString() : peer, [.. identities], server);
    }
}
