using Coordination.WebConsole.Changing;
using Coordination.WebConsole.Forms;
using Microsoft.Extensions.Primitives;

namespace Coordination.WebConsole.Pages.Changes;

/// <summary>The steps of every change of znodes: a form, a summary, and the confirmation.</summary>
internal static class ChangeFlow
{
    private const string Confirm = "confirm";
    private const string Accept = "accept";
    private const string Back = "back";
    private const string Opened = "opened";

    public static async Task OpenAsync(ConsoleRequest request, string action)
    {
        var fields = new Dictionary<string, StringValues>();
        switch (action)
        {
            case "edit":
                var znode = await (await request.GetClientAsync()).GetDataAsync(request.Path, request.Token);
                (fields["format"], fields["data"]) = EditableData.Encode(znode.Data.Span);
                fields[Opened] = Ids.Format(znode.Stat.Mzxid);
                break;
            case "acl":
                (var acl, fields[Opened]) = await new AclPlans(request, await request.GetClientAsync()).OpenAsync();
                AclFields.Write(acl, fields);
                break;
            case "copy" or "rename":
                fields["target"] = request.Path;
                break;
            case "restore":
                fields["change"] = request.Query("change");
                break;
        }
        // After its Back button, a browser fetches the editor again, and puts the user's earlier text into it. That text is
        // based on the earlier version, so the version must be in the URL.
        if (fields.TryGetValue(Opened, out var version))
        {
            if (request.Query(Opened).Length == 0)
            {
                request.Http.Response.SeeOther(Urls.Of(action, request.Path).With((Opened, version)));
                return;
            }
            fields[Opened] = request.Query(Opened);
            fields["current"] = version;
        }
        request.Form = new FormFields(fields);
        await ShowAsync(request, action);
    }

    /// <summary>Shows the form with the request's fields, or the summary of an action that has no form.</summary>
    public static async Task ShowAsync(ConsoleRequest request, string action)
    {
        var form = FormOf(request, action);
        await ShowAsync(request, form.HasInput ? form : form with { Plan = await PlanAsync(request, form) });
    }

    public static async Task<FormOutcome> SubmitAsync(ConsoleRequest request, string action)
    {
        var form = FormOf(request, action);
        if (request.Form.Has(Back) && form.HasInput)
            return Show(form);
        var plan = await PlanAsync(request, form);
        form = form with { Plan = plan };
        if (request.Form.Find(Confirm) is not { } reviewed)
            return Show(form);
        if (reviewed != plan.Fingerprint)
            return Show(form, "Nothing was changed, because another client was faster. Review the new summary.");
        if (plan.Risks.Count > 0 && !request.Form.Has(Accept))
            return Show(form, "Nothing was changed, because you have not accepted the warning.");
        return new FormOutcome.Done(Urls.Tree(await plan.ApplyAsync(request)), ResultOf(action, plan));
    }

    private static ChangeForm FormOf(ConsoleRequest request, string action) =>
        new(action, request.Form.Without(Confirm, Accept, Back));

    private static FormOutcome.Next Show(ChangeForm form, string? conflict = null) => new(request =>
    {
        if (conflict is not null)
            (request.Http.Response.StatusCode, request.Error) = (StatusCodes.Status409Conflict, conflict);
        return ShowAsync(request, form);
    });

    private static string ResultOf(string action, ChangePlan plan) => action switch
    {
        "create" => "Created.",
        "edit" => "Saved.",
        "acl" => "The ACL was saved.",
        "copy" => "Copied. This is the copy.",
        "rename" => "Renamed.",
        "delete" => "Deleted. This is the parent.",
        _ when plan.SubtreeDeletion is not null => "Restored without its descendants. 'coordination undo' restores a subtree.",
        _ => "Restored.",
    };

    private static async Task<ChangePlan> PlanAsync(ConsoleRequest request, ChangeForm form)
    {
        var client = await request.GetClientAsync();
        var znodes = new ZnodePlans(request, client);
        var subtrees = new SubtreePlans(request, client);
        string[] selected = [.. form.Fields.All.GetValueOrDefault("child").OfType<string>()];
        return await (form.Action switch
        {
            "create" => znodes.CreateAsync(form["name"].Trim(), Data(), form["sequential"] == "true", form["access"]),
            "edit" => znodes.SetAsync(Data(), form[Opened]),
            "acl" => new AclPlans(request, client).SetAsync(AclFields.Read(form), form[Opened]),
            "restore" => new RestorePlans(request, client).RestoreAsync(form["change"]),
            "copy" or "rename" => subtrees.CopyAsync(form["target"].Trim(), isRename: form.Action == "rename"),
            _ when form["selection"] == "true" && selected.Length == 0 =>
                throw ConsoleException.BadRequest("Select the children to delete first."),
            _ => subtrees.DeleteAsync(selected),
        });

        byte[] Data() => EditableData.Decode(form["format"], form["data"]);
    }

    private static Task ShowAsync(ConsoleRequest request, ChangeForm form) => form.Plan is null
        ? request.Services.Pages.ShowAsync<ChangeFormPage, ChangeForm>(request, form)
        : request.Services.Pages.ShowAsync<ChangeSummaryPage, ChangeForm>(request, form);
}
