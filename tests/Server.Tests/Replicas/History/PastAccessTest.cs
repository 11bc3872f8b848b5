using System.Text;
using Coordination.Engine.ChangeStreams;
using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.History;

namespace Coordination.Server.Tests.Replicas.History;

/// <summary>A silo whose past is read in both ways: as a replay and as a history.</summary>
public abstract class PastAccessTest : HistoryTest
{
    private protected const string Gap = "gap";

    private protected static readonly Acl[] Open = [Acl.Open];

    // Bob may do anything but read.
    private protected static readonly Acl[] Closed =
        [new(Permissions.All, new("sasl", "alice")), new(Permissions.All & ~Permissions.Read, Identity.Anyone)];

    /// <summary>The zxid after which the past is read.</summary>
    private protected long Start { get; private set; }

    private protected static CreateOperation Create(string path, string data, Acl[] acl) =>
        new(Writes.Utf8(path), Writes.Utf8(data), acl, 0, returnsStat: false);

    private protected static SetAclOperation SetAcl(string path, Acl[] acl) => new(Writes.Utf8(path), acl, -1);

    private protected void StartHere() => Start = Silo.Replica.LastZxid;

    private protected async Task TrimAndStartAsync()
    {
        await TrimAsync();
        StartHere();
    }

    private protected async IAsyncEnumerable<string> ReplayAsync(string top, Identity[] reader)
    {
        using var history = new UpdateHistory(Silo.Log, Silo.Replica);
        var scope = new PastScope(Writes.Utf8(top), IsRecursive: true, reader);
        using var lease = Room.Open("reader");
        await foreach (var part in history.ReadAsync(scope, Start, Silo.Replica.LastZxid, lease, default))
        {
            foreach (var update in part.Updates)
            {
                string path = Encoding.UTF8.GetString(update.Path);
                yield return $"{update.Kind} {path}: {TextOf(update.Previous)} -> {TextOf(update.Data)}";
            }
            if (part.HasGap)
                yield return Gap;
        }
    }

    private protected async Task<IEnumerable<string>> ListHistoryAsync(string top, Identity[] reader, HistoryLimits? limits = null)
    {
        var changes = new List<PastChange>();
        var query = new HistoryQuery(top, reader) { IsRecursive = true };
        do
        {
            var page = await ReadAsync(query, limits);
            changes.AddRange(page.Changes);
            query = query with { Before = page.Next };
        }
        while (query.Before is not null);
        return changes.Where(change => change.Zxid > Start).Reverse()
            .Select(change => $"{change.Operation} {change.Path}: {TextOf(change.Before)} -> {TextOf(change.After)}");
    }

    /// <summary>Checks the replay, and that the history has the same changes. Unknown data is ?, and no data is -.</summary>
    private protected async Task ExpectAsync(string top, Identity[] reader, params string[] expected)
    {
        Assert.Equal(expected, await ReplayAsync(top, reader).ToArrayAsync());
        Assert.Equal(expected.Where(line => line != Gap), await ListHistoryAsync(top, reader));
    }

    private static string TextOf(KnownData data) =>
        !data.IsKnown ? "?" : data.Bytes is { } bytes ? Encoding.UTF8.GetString(bytes.Span) : "-";

    private static string TextOf(PastData data) =>
        data.Status == PastDataStatus.NoZnode ? "-" : data.Bytes is { } bytes ? Encoding.UTF8.GetString(bytes) : "?";
}
