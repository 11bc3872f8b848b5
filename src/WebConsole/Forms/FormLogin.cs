using Coordination.WebConsole.Pages;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace Coordination.WebConsole.Forms;

/// <summary>Asks for a login when a form arrives without one. The login page carries the fields of that form, and sends them to the
/// same URL again, so the server stores nothing for a visitor.</summary>
internal static class FormLogin
{
    public const string NameField = "login-name";
    public const string PasswordField = "login-password";

    /// <summary>Marks a form that comes from the login page. It is shown again, and not carried out.</summary>
    public const string ResumeField = "login-resume";

    private const int MaxSmallLength = 32 * 1024;

    /// <returns>Whether the visitor has logged in. Otherwise the response is the login page.</returns>
    public static async Task<bool> TryLogInAsync(ConsoleRequest request)
    {
        // A form can have megabytes, and any visitor can send one.
        bool isLarge = request.Http.Request.ContentLength is not <= MaxSmallLength;
        if (isLarge)
            await request.Services.LargeFormsOfVisitors.WaitAsync(request.Token);
        try
        {
            var sent = await request.ReadFieldsAsync();
            if (await LogInAsync(request, sent) is not { } failure)
                return true;
            request.Http.Response.StatusCode = failure.Status;
            await LoginModel.ShowAsync(
                request, new LoginModel(failure.Message, sent[NameField], ReturnUrl: null) { Pending = FormFlow.TypedOf(sent) });
            return false;
        }
        finally
        {
            if (isLarge)
                request.Services.LargeFormsOfVisitors.Release();
        }
    }

    /// <returns>Null after a success.</returns>
    private static async Task<ConsoleException?> LogInAsync(ConsoleRequest request, FormFields sent)
    {
        if (!sent.Has(ResumeField) || sent[NameField].Length == 0)
            return new(Status401Unauthorized, "Nothing was changed, because every change needs a login. The form keeps its text.");
        var logins = request.Services.Logins;
        try
        {
            var user = await logins.VerifyAsync(request.Http, sent[NameField], sent[PasswordField], request.Token);
            if (user.IsReadOnly)
                return new(Status403Forbidden, $"The user {user.Name} may only read.");
            logins.Cookie.Set(request.Http, user);
            request.Visitor = request.Visitor with { User = user };
            return null;
        }
        catch (ConsoleException e)
        {
            return e;
        }
    }
}
