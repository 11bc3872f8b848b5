using Coordination.WebConsole.Forms;

namespace Coordination.WebConsole.Pages;

/// <summary>The login form.</summary>
/// <param name="Message">Why it is shown; null if the user has asked for it.</param>
/// <param name="Name">The user name that was entered.</param>
/// <param name="ReturnUrl">The page after the login; null for the current one.</param>
public sealed record LoginModel(string? Message, string Name, string? ReturnUrl)
{
    private const int MaxFormLength = 32 * 1024;

    public string Hint { get; private init; } = "";

    /// <summary>The fields of a form that was sent without a login; null if there is none.</summary>
    public FormFields? Pending { get; init; }

    internal static Task ShowAsync(ConsoleRequest request) => ShowAsync(request, new LoginModel(null, "", request.Query("return")));

    internal static Task ShowAsync(ConsoleRequest request, LoginModel model) =>
        request.Services.Pages.ShowAsync<LoginPage, LoginModel>(
            request, model with { Hint = request.Services.Settings.Users.Hint });

    internal static async Task LogInAsync(ConsoleRequest request)
    {
        var form = await request.ReadFormAsync(MaxFormLength);
        string name = form["name"].ToString(), url = form["return"].ToString();
        try
        {
            var user = await request.Services.Logins.VerifyAsync(request.Http, name, form["password"].ToString(), request.Token);
            request.Services.Logins.Cookie.Set(request.Http, user);
            request.Http.Response.SeeOther(IsLocal(url) ? url : "/");
        }
        catch (ConsoleException e)
        {
            request.Http.Response.StatusCode = e.Status;
            await ShowAsync(request, new LoginModel(e.Message, name, url));
        }
    }

    internal static Task OpenLinkAsync(ConsoleRequest request)
    {
        // A program that only checks the link with HEAD must not use it up.
        bool isOpened = HttpMethods.IsGet(request.Http.Request.Method);
        if (isOpened && request.Services.Settings.Users.RedeemLink(request.Query("token")) is { } user)
        {
            request.Services.Logins.Cookie.Set(request.Http, user);
        }
        else if (request.Visitor.User is null)
        {
            request.Http.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return ShowAsync(request, new LoginModel("A link works once, within ten minutes, at the silo that made it.", "", "/"));
        }
        request.Http.Response.SeeOther("/");
        return Task.CompletedTask;
    }

    internal static Task LogOutAsync(ConsoleRequest request)
    {
        request.Services.Logins.Cookie.End(request.Http);
        request.Http.Response.SeeOther("/");
        return Task.CompletedTask;
    }

    // Browsers take //host and /\host for another site, and ignore tabs and line breaks in a URL. Dot segments could
    // lead out of the path prefix.
    private static bool IsLocal(string url) =>
        url is ['/'] or ['/', not ('/' or '\\'), ..] && url.All(static character => character is > ' ' and <= '~')
        && !url.Split('?', '#')[0].Split('/', '\\').Any(static segment => Uri.UnescapeDataString(segment) == "..");
}
