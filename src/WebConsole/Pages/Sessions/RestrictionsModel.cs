using Coordination.Inspection.Control;
using Coordination.WebConsole.Changing;
using Coordination.WebConsole.Forms;

namespace Coordination.WebConsole.Pages.Sessions;

/// <summary>The limits and blocks of clients.</summary>
public sealed class RestrictionsModel
{
    internal IReadOnlyList<Restriction> All { get; private init; } = [];

    /// <summary>The client that a link has chosen; empty for none.</summary>
    internal string Chosen { get; private init; } = "";

    internal static async Task ShowAsync(ConsoleRequest request) =>
        await request.Services.Pages.ShowAsync<RestrictionsPage, RestrictionsModel>(
            request, new() { All = (await Restricting.ListAsync(request)).Restrictions, Chosen = request.Query("client") });

    internal static async Task<FormOutcome> SubmitAsync(ConsoleRequest request)
    {
        const string Page = "/restrictions";
        var form = request.Form;
        if (form.Find("lift") is { } lifted)
        {
            await Restricting.LiftAsync(request, lifted);
            return new FormOutcome.Done(Page, $"The restriction of {lifted} is lifted.");
        }
        bool blocks = form["block"] == "true";
        var change = Restricting.Read(form["client"], blocks ? null : form["rate"], form["for"]);
        if (change.Client == $"ip:{request.Visitor.Remote.Address}" && !form.Has(Question.Confirm))
        {
            throw new QuestionException(new Question(
                "Restrict your own address?",
                $"Your requests come from {request.Visitor.Remote.Address}, which may be a proxy. The restriction applies to all "
                + "clients and to the HTTP API there. The pages of the console continue to work for users who are logged in.",
                blocks ? "Block" : "Limit", form));
        }
        await Restricting.SendAsync(request, change);
        return new FormOutcome.Done(Page, $"{change.Client} is {(blocks ? "blocked" : "limited")}.");
    }
}
