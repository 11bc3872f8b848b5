using Coordination.WebConsole.Pages;
using Coordination.WebConsole.Reading;
using Coordination.WebConsole.Servers;

namespace Coordination.WebConsole.Api;

/// <summary>The children, the ACL and the history of a znode.</summary>
internal static class ReadResources
{
    public static async Task ChildrenAsync(ConsoleRequest request)
    {
        var list = await ChildList.ReadAsync(request, request.Query("after"), request.Query("search"), LimitOf(request));
        var body = new ChildrenBody(
            [.. list.Znodes.Select(static child => new ChildBody(child.Name, StatBody.Of(child.Stat)))],
            list.HasMore ? list.Znodes[^1].Name : null);
        await ApiResponse.WriteAsync(request, body, ApiJson.Default.ChildrenBody);
    }

    public static async Task AclAsync(ConsoleRequest request)
    {
        var acl = await (await request.GetClientAsync()).GetAclAsync(request.Path, request.Token);
        var entries = acl.Entries.Select(static entry =>
            new AclEntryBody(entry.Identity.Scheme, entry.Identity.Id, Display.PermissionNames(entry.Permissions)));
        await ApiResponse.WriteAsync(request, new AclBody([.. entries], acl.Stat.Aversion), ApiJson.Default.AclBody);
    }

    public static async Task HistoryAsync(ConsoleRequest request)
    {
        var page = await request.History.ReadAsync(
            request, HistorySearch.Of(request, request.Flag("recursive"), LimitOf(request), withEphemerals: true));
        var changes = page.Changes.Select(static change => new PastChangeBody(
            Ids.Format(change.Zxid), change.Time, EventStream.NameOf(change.Kind), change.Path,
            change.Session == 0 ? null : Ids.Format(change.Session), change.Cause, change.Identities, change.Address,
            EncodedData.OfKnown(change.Before), EncodedData.OfKnown(change.After), change.MissingData, change.ClientName,
            change.Group, change.DeletionStart is { } start ? Ids.Format(start) : null));
        await ApiResponse.StreamAsync(
            request, new HistoryBody([.. changes], page.Next, page.ReachesBackTo), ApiJson.Default.HistoryBody);
    }

    private static int LimitOf(ConsoleRequest request) => request.Number("limit", otherwise: 100, min: 1, max: 1000);
}
