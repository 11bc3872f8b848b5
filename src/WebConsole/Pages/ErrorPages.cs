using Coordination.WebConsole.Forms;

namespace Coordination.WebConsole.Pages;

/// <summary>A request that has failed.</summary>
/// <param name="Title">The kind of failure.</param>
/// <param name="Message">Its cause.</param>
/// <param name="IsMissingZnode">Whether the znode in the URL does not exist, which its history may explain.</param>
/// <param name="IsDenied">Whether a login with other permissions may help.</param>
public sealed record ErrorModel(string Title, string Message, bool IsMissingZnode, bool IsDenied);

internal static class ErrorPages
{
    public static Task ShowAsync(ConsoleRequest request, ConsoleException failure)
    {
        request.Http.Response.StatusCode = failure.Status;
        request.Error = null;
        if (failure.Status == StatusCodes.Status401Unauthorized)
            return LoginModel.ShowAsync(request, new LoginModel(failure.Message, Name: "", ReturnUrl: null));
        string title = failure.Status switch
        {
            StatusCodes.Status403Forbidden => "Not allowed",
            StatusCodes.Status404NotFound => "Not found",
            StatusCodes.Status503ServiceUnavailable => "Unavailable",
            _ => "Not possible",
        };
        return request.Services.Pages.ShowAsync<ErrorPage, ErrorModel>(
            request, new ErrorModel(title, failure.Message, failure.Code == ErrorCode.NoNode, failure.Code == ErrorCode.NoAuth));
    }
}
