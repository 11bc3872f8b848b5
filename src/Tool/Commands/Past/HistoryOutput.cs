using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Client;
using Coordination.Engine.ChangeStreams;
using Coordination.Inspection;
using Coordination.Inspection.Formats;
using Coordination.Server.History;
using Coordination.Tool.Output;
using Coordination.Tool.Trees;
using Coordination.ZooKeeperFrontend.History;
using static System.FormattableString;
using static System.Text.Json.Serialization.JsonIgnoreCondition;

namespace Coordination.Tool.Commands.Past;

/// <summary>An item of <c>history</c>. Data is as in <see cref="WatchJson"/>. Only a group has the last properties.</summary>
internal sealed record HistoryJson(
    string Time, string Change, string Path, string Zxid, string? Session, string? Cause, IEnumerable<string> Identities,
    string? Address, string? ClientName,
    [property: JsonIgnore(Condition = WhenWritingNull)] JsonElement? Data,
    [property: JsonIgnore(Condition = WhenWritingNull)] JsonElement? Previous,
    [property: JsonIgnore(Condition = WhenWritingNull)] IEnumerable<AclEntryJson>? Acl,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? DeletionStart,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Pattern,
    [property: JsonIgnore(Condition = WhenWritingNull)] int? Count,
    [property: JsonIgnore(Condition = WhenWritingNull)] int? Descendants,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? FirstDeletion) : JsonRecord;

/// <summary>Reads the pages of a history, and prints their changes.</summary>
internal sealed class HistoryOutput(PastReader reader, ChangesRequest request, long limit)
{
    private bool _hasMore;
    private bool _hasAny;

    // Both have the numbers of the extension watch-from.
    public static ZnodeUpdateKind KindOf(ZnodeChangeKind kind) => (ZnodeUpdateKind)kind;

    public async Task WriteAsync(bool isJson)
    {
        var changes = request.IsGrouped ? ReadGroupsAsync() : ReadAsync();
        if (isJson)
        {
            // Not before the first response, so that an error leaves no output.
            JsonOutput? json = null;
            try
            {
                await foreach (var change in changes)
                    (json ??= JsonOutput.StartList()).Add(ToJson(change));
                (json ??= JsonOutput.StartList()).Complete();
            }
            finally
            {
                json?.Dispose();
            }
        }
        else
        {
            await using var output = StandardOutput.OpenText();
            await foreach (var change in changes)
                Print(output, change);
        }
        ReportEnd();
    }

    private static void Print(TextWriter output, PastChange change)
    {
        string descendants =
            change.Group is { Descendants: > 0 } deleted ? Invariant($" (descendants: {deleted.Descendants:N0})") : "";
        output.WriteLine($"{TimeOf(change.Time)} {NameOf(change)} {Printable.Line(change.Path)}{descendants}");
        output.WriteLine(Printable.Line($"  zxid {ZnodeText.Hex(change.Zxid)}, {AuthorOf(change)}"));
        if (change.DeletionStart is { } start)
            output.WriteLine($"  the deletion of its subtree began earlier; undo all of it with --before {ZnodeText.Hex(start)}");
        if (change.Group is (var pattern, > 1 and var count, var since, _, _))
            output.WriteLine(Invariant($"  {count:N0} changes of {Printable.Line(pattern)} since {TimeOf(since)}"));
        if (change.Group?.FirstDeletion is { } first)
            output.WriteLine($"  this session has deleted such znodes since zxid {ZnodeText.Hex(first)}");
        if (change.Operation == ZnodeUpdateKind.AclSet)
        {
            ChangeList.PrintDifference(output, [], [.. change.Acl!.Select(static entry => $"acl {AclText.Format(entry)}")]);
            return;
        }
        if ((ReasonOf(change.After) ?? ReasonOf(change.Before)) is { } reason)
            output.WriteLine($"  ({reason})");
        ChangeList.PrintDifference(output, LinesOf(change.Before), LinesOf(change.After));
    }

    private static string[] LinesOf(PastData data) =>
        ChangeList.DataLines(DecodedData.Of(data.Bytes) is { IsTruncated: false } decoded ? decoded.Content : data.Bytes);

    private static string? ReasonOf(PastData data) => data.Status switch
    {
        PastDataStatus.OutsideLog => "the previous data is older than the log",
        PastDataStatus.NotSearched => "the previous data or its ACL is further back in the log; get --at searches for it",
        PastDataStatus.Withheld => "only the superuser may read the data, because its ACL is older than the log",
        _ => null,
    };

    private static string AuthorOf(PastChange change)
    {
        if (CauseOf(change) == "server")
            return "by the server";
        var origin = change.Origin;
        return (change.Cause == ChangeCause.SessionEnd ? "at the end of session " : "by session ") + ZnodeText.Hex(change.SessionId)
            + (origin is { Identities.Count: > 0 } ? $" of {string.Join(", ", origin.Identities)}" : "")
            + (origin?.Address is { } address ? $" from {address}" : "")
            + (origin?.ClientName is { } name ? $", which calls itself {name}" : "");
    }

    private static string? CauseOf(PastChange change) =>
        change.Cause == ChangeCause.SessionEnd ? "sessionEnd" : change.Origin is { IsService: true } ? "server" : null;

    private static string NameOf(PastChange change) => HistoryCommand.NameOf((ZnodeChangeKind)change.Operation);

    private static string TimeOf(DateTimeOffset time) => ZnodeText.Time(time.ToUnixTimeMilliseconds());

    private static HistoryJson ToJson(PastChange change) => new(
        TimeOf(change.Time), NameOf(change), change.Path, ZnodeText.Hex(change.Zxid), ZnodeText.Session(change.SessionId),
        CauseOf(change), (change.Origin?.Identities ?? []).Select(static identity => identity.ToString()),
        change.Origin?.Address, change.Origin?.ClientName, ToJson(change.After), ToJson(change.Before),
        change.Acl?.Select(static entry =>
            new AclEntryJson(entry.Identity.Scheme, entry.Identity.Id, AclText.Format(entry.Permissions))),
        change.DeletionStart is { } start ? ZnodeText.Hex(start) : null,
        change.Group?.Pattern, change.Group?.Count, change.Group?.Descendants,
        change.Group?.FirstDeletion is { } first ? ZnodeText.Hex(first) : null);

    private static JsonElement? ToJson(PastData data) => data switch
    {
        { Bytes: { } bytes } => DataJson.ElementOf(bytes),
        { Status: PastDataStatus.Known or PastDataStatus.NoZnode } => DataJson.ElementOf(null),
        _ => null,
    };

    private async IAsyncEnumerable<PastChange> ReadAsync()
    {
        long left = limit;
        await foreach (var change in ReadPagesAsync(() => left))
        {
            if (_hasMore = left-- == 0)
                yield break;
            yield return change;
        }
    }

    // A group can continue on the next page.
    private async IAsyncEnumerable<PastChange> ReadGroupsAsync()
    {
        var groups = new List<PastChange>();
        var newest = new Dictionary<string, int>();
        await foreach (var change in ReadPagesAsync(() => limit))
        {
            var (pattern, count, since, _, _) = change.Group!;
            if (!ChangeGroups.IsShownDeletion(change) && newest.TryGetValue(pattern, out int index))
            {
                var newer = groups[index];
                groups[index] = newer with { Group = newer.Group! with { Count = newer.Group.Count + count, Since = since } };
                continue;
            }
            if (_hasMore = groups.Count == limit)
                break;
            newest.TryAdd(pattern, groups.Count);
            groups.Add(change);
        }
        foreach (var change in groups)
            yield return change;
    }

    private async IAsyncEnumerable<PastChange> ReadPagesAsync(Func<long> wanted)
    {
        HistoryCursor? before = null;
        do
        {
            // One more shows whether the limit has left any out.
            int size = (int)Math.Min(wanted(), HistoryQuery.MaxLimit - 1) + 1;
            (var changes, before) = await reader.ReadChangesAsync(request with { Limit = size, Before = before });
            foreach (var change in changes)
            {
                _hasAny = true;
                yield return change;
            }
        }
        while (before is not null);
    }

    private static string Describe(string bound, LogPoint? point) =>
        point is { } given ? $" {bound} {PastReader.Describe(given)}" : "";

    private void ReportEnd()
    {
        if (!_hasAny && request.Path.Contains('*'))
            Messages.Hint("No change matches. A * in the path is no wildcard; use --search for a pattern.");
        else if (!_hasAny && (request.Filter.Client ?? request.Filter.PathPart) is not null)
            Messages.Hint("No change matches. The only wildcard is *, and ephemeral descendants need --ephemeral.");
        if (!_hasAny && (request.Filter.Since?.Time ?? request.Filter.Until?.Time) is not null)
        {
            string period = Describe("since", request.Filter.Since) + Describe("until", request.Filter.Until);
            Messages.Hint($"No change matches{period} (UTC). A time without a date is the last such time before now.");
        }
        if (_hasMore)
            Messages.Hint("There are older changes; use --limit or --since.");
        else if (reader.Reach is not { IsComplete: false } reach)
            return;
        else if (request.Filter.Since is not { } since)
            Messages.Hint($"Older changes are no longer in the log: {reader.ReachText}.");
        else if (since.Time < reach.Time || since.Zxid < reach.Zxid - 1)
            Messages.Warning($"the log does not reach back to {PastReader.Describe(since)}: {reader.ReachText}");
    }
}
