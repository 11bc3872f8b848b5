using Coordination.Inspection.Control;
using Coordination.WebConsole.Changing;

namespace Coordination.WebConsole.Pages;

/// <summary>The limits and blocks of clients.</summary>
public sealed class RestrictionsModel
{
    internal IReadOnlyList<Restriction> All { get; private init; } = [];

    internal static async Task ShowAsync(ConsoleRequest request) =>
        await request.Services.Pages.ShowAsync<RestrictionsPage, RestrictionsModel>(
            request, new RestrictionsModel { All = (await Restricting.ListAsync(request)).Restrictions });

    internal static async Task SubmitAsync(ConsoleRequest request)
    {
        var form = await request.ReadFormAsync();
        string rate = form["block"] == "true" ? "0" : $"{form["rate"]}";
        await (form["lift"] is [{ } client]
            ? Restricting.LiftAsync(request, client)
            : Restricting.SetAsync(request, $"{form["client"]}", rate, $"{form["for"]}"));
        request.Http.Response.SeeOther("/restrictions");
    }
}
