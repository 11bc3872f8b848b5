using Coordination.WebConsole.Changing;
using Microsoft.Extensions.Primitives;

namespace Coordination.WebConsole.Pages;

/// <summary>The steps of every change: a form, a summary, and the confirmation. After an error, the form keeps its
/// content.</summary>
internal static class ChangeFlow
{
    private const string Confirm = "confirm";
    private const string Accept = "accept";
    private const string Back = "back";

    public static async Task OpenAsync(ConsoleRequest request, string action)
    {
        var fields = new Dictionary<string, StringValues>();
        switch (action)
        {
            case "edit":
                var znode = await (await request.GetClientAsync()).GetDataAsync(request.Path, request.Token);
                (fields["format"], fields["data"]) = EditableData.Encode(znode.Data.Span);
                fields["opened"] = Ids.Format(znode.Stat.Mzxid);
                break;
            case "acl":
                (var acl, fields["opened"]) = await new AclPlans(request, await request.GetClientAsync()).OpenAsync();
                AclFields.Write(acl, fields);
                break;
            case "copy" or "rename":
                fields["target"] = request.Path;
                break;
            case "restore":
                fields["change"] = request.Query("change");
                break;
        }
        var form = new ChangeForm(action, fields);
        await ShowAsync(request, form.HasInput ? form : form with { Plan = await PlanAsync(request, form) });
    }

    public static async Task SubmitAsync(ConsoleRequest request, string action)
    {
        var sent = await request.ReadFormAsync();
        var form = new ChangeForm(action, sent.Where(static field => field.Key is not (Confirm or Accept or Back)).ToDictionary());
        try
        {
            if (!sent.ContainsKey(Back) || !form.HasInput)
                form = form with { Plan = await PlanAsync(request, form) };
            if (form.Plan is { } plan && sent.TryGetValue(Confirm, out var reviewed))
            {
                bool isCurrent = reviewed == plan.Fingerprint;
                if (isCurrent && (plan.Risks.Count == 0 || sent.ContainsKey(Accept)))
                {
                    request.Http.Response.SeeOther(Urls.Tree(await plan.ApplyAsync(request)).With(("done", action)));
                    return;
                }
                request.Http.Response.StatusCode = StatusCodes.Status409Conflict;
                form = form with
                {
                    Error = isCurrent
                        ? "Nothing was changed, because you have not accepted the warning."
                        : "Nothing was changed, because another client was faster. Review the new summary.",
                };
            }
        }
        catch (Exception e) when (form.HasInput && ConsoleException.Of(e) is { } failure)
        {
            request.Http.Response.StatusCode = failure.Status;
            form = form with { Plan = null, Error = failure.Message };
        }
        await ShowAsync(request, form);
    }

    private static async Task<ChangePlan> PlanAsync(ConsoleRequest request, ChangeForm form)
    {
        var client = await request.GetClientAsync();
        var znodes = new ZnodePlans(request, client);
        var subtrees = new SubtreePlans(request, client);
        string[] selected = [.. form.Fields.GetValueOrDefault("child").OfType<string>()];
        return await (form.Action switch
        {
            "create" => znodes.CreateAsync(form["name"], Data(), form["sequential"] == "true", form["access"]),
            "edit" => znodes.SetAsync(Data(), form["opened"]),
            "acl" => new AclPlans(request, client).SetAsync(AclFields.Read(form), form["opened"]),
            "restore" => znodes.RestoreAsync(form["change"]),
            "copy" or "rename" => subtrees.CopyAsync(form["target"], isRename: form.Action == "rename"),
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
