using System.Text;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;
using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Engine.Tree;

namespace Coordination.Cluster.Tests.Histories.Checking;

/// <summary>Compares a log entry with its request and with its response.</summary>
internal static class LoggedWrite
{
    /// <summary>Returns how an entry differs from its request; null if it does not.</summary>
    public static string? DifferenceFromRequest(LogEntry entry, Operation operation)
    {
        var changes = ChangesOf(entry);
        var writes = WritesOf(operation);
        if (changes.Count != writes.Count)
            return $"the entry has {changes.Count} changes instead of {writes.Count}";
        for (int i = 0; i < changes.Count; i++)
        {
            if (!MatchesRequest(changes[i], writes[i], operation.Session.Id))
                return $"the entry has {changes[i].Kind} {PathOf(changes[i])} instead of {writes[i]}";
        }
        return null;
    }

    /// <summary>Returns how a response differs from what the entry did; null if it does not.</summary>
    public static string? DifferenceFromResponse(Operation operation, IReadOnlyList<ChangeResult> results)
    {
        var reported = ReportedBy(operation);
        if (reported.Count != results.Count)
            return $"the response has {reported.Count} results instead of {results.Count}";
        for (int i = 0; i < reported.Count; i++)
        {
            string path = Encoding.UTF8.GetString(results[i].Path.Span);
            if (reported[i].Path is { } reportedPath && reportedPath != path)
                return $"the response has the path {reportedPath} instead of {path}";
            if (reported[i].Stat is { } stat && stat != results[i].Stat.ToWire())
                return $"the response has {stat} instead of {results[i].Stat.ToWire()}";
        }
        return null;
    }

    private static IReadOnlyList<Change> ChangesOf(LogEntry entry) =>
        entry.Change.Kind == EntryKind.Multi ? [.. entry.Change.Items] : [entry.Change];

    // A check changes nothing, so it has no part in the entry.
    private static IReadOnlyList<SingleWrite> WritesOf(Operation operation) =>
        [.. ((WriteRequest)operation.Request).Parts.Where(part => part is not CheckRequest)];

    private static bool MatchesRequest(Change change, SingleWrite write, long session) => write switch
    {
        CreateRequest create => change.Kind == EntryKind.Create && HasData(change, create.Data)
            && (create.IsSequential
                ? PathOf(change).StartsWith(create.Path, StringComparison.Ordinal)
                : PathOf(change) == create.Path)
            && change.SessionId == OwnerOf(create, session),
        SetDataRequest set => change.Kind == EntryKind.SetData && PathOf(change) == set.Path && HasData(change, set.Data),
        SetAclRequest setAcl => change.Kind == EntryKind.SetAcl && PathOf(change) == setAcl.Path
            && change.Acl.Span.SequenceEqual(Encode(setAcl)),
        _ => change.Kind == EntryKind.Delete && PathOf(change) == write.Path,
    };

    private static long OwnerOf(CreateRequest create, long session) => create.Mode switch
    {
        CreateMode.Container => EphemeralType.Container,
        CreateMode.PersistentWithTtl => EphemeralType.OfTimeToLive(create.TimeToLive),
        _ => create.IsEphemeral ? session : 0,
    };

    private static byte[] Encode(SetAclRequest setAcl) =>
        AclTable.Encode([new Protocol.Acl((Protocol.Permissions)setAcl.Allowed, Protocol.Identity.Anyone)]);

    /// <summary>Returns the path and the Stat in the response for each change of an acknowledged write.</summary>
    public static IReadOnlyList<(string? Path, Stat? Stat)> ReportedBy(Operation operation)
    {
        var response = operation.Response!;
        if (operation.Request is not MultiRequest multi)
            return [(response.Path, response.Stat)];
        return
        [
            .. response.Results!.Zip(multi.Writes).Where(reported => reported.Second is not CheckRequest)
                .Select(reported => (reported.First.Path, reported.First.Stat)),
        ];
    }

    private static bool HasData(Change change, string data) => Encoding.UTF8.GetString(change.Data.Span) == data;

    private static string PathOf(Change change) => Encoding.UTF8.GetString(change.Path.Span);
}
