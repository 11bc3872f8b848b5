using System.Text.RegularExpressions;
using Coordination.WebConsole.Pages.Changes;

namespace Coordination.WebConsole.Forms;

/// <summary>Handles every form that changes something. A form takes effect once, keeps its text after an error or a login, and ends
/// on a page that says what has happened.</summary>
/// <param name="submit">Carries out the form of a request.</param>
/// <param name="showAgain">Shows the page of the form, with these fields.</param>
internal sealed partial class FormFlow(Func<ConsoleRequest, Task<FormOutcome>> submit, Func<ConsoleRequest, Task> showAgain)
{
    private const string IdField = "form-id";

    /// <summary>Gives the forms of a page an id, by which a repeated submission is recognized.</summary>
    /// <remarks>Razor encodes angle brackets in text and in values, so the data of a znode cannot match.</remarks>
    public static string AddIds(string html) =>
        PostForm().Replace(html, $"""$0<input type="hidden" name="{IdField}" value="{Guid.NewGuid():n}" />""");

    /// <summary>Removes the fields that a page must not send again.</summary>
    public static FormFields TypedOf(FormFields sent) =>
        sent.Without(IdField, Question.Decline, FormLogin.NameField, FormLogin.PasswordField, FormLogin.ResumeField);

    public async Task HandleAsync(ConsoleRequest request)
    {
        var sent = await request.ReadFieldsAsync();
        request.Form = TypedOf(sent);
        if (sent.Has(FormLogin.ResumeField))
            request.Error = "Nothing was changed, because you were not logged in. Send the form again.";
        if (sent.Has(FormLogin.ResumeField) || sent.Has(Question.Decline))
        {
            await showAgain(request);
            return;
        }
        try
        {
            var (outcome, isRepeated) = sent.Has(IdField)
                ? await request.Services.Submissions.RunOnceAsync(request, sent, () => submit(request))
                : (await submit(request), false);
            await FinishAsync(request, outcome, isRepeated);
        }
        catch (QuestionException e)
        {
            await request.Services.Pages.ShowAsync<QuestionPage, Question>(request, e.Question);
        }
        catch (Exception e) when (ConsoleException.Of(e) is { } failure)
        {
            await ShowFailureAsync(request, failure);
        }
    }

    private static Task FinishAsync(ConsoleRequest request, FormOutcome outcome, bool isRepeated)
    {
        if (outcome is not FormOutcome.Done(var url, var message))
            return ((FormOutcome.Next)outcome).ShowAsync(request);
        string repetition = isRepeated ? " The form was sent again, but applied only once." : "";
        request.Services.Results.Redirect(request.Http, url, message + repetition);
        return Task.CompletedTask;
    }

    [GeneratedRegex("""<form [^>]*method="post"[^>]*>""")]
    private static partial Regex PostForm();

    private async Task ShowFailureAsync(ConsoleRequest request, ConsoleException failure)
    {
        request.Http.Response.StatusCode = failure.Status;
        request.Error = failure.Message;
        try
        {
            await showAgain(request);
        }
        catch (Exception e) when (ConsoleException.Of(e) is not null)
        {
            // The subject of the form is gone or hidden. The first failure says more.
            throw failure;
        }
    }
}
