using Coordination.WebConsole.Access;
using Coordination.WebConsole.Api;
using Coordination.WebConsole.Forms;
using Coordination.WebConsole.Pages;
using Coordination.WebConsole.Servers;
using Microsoft.Extensions.Logging;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace Coordination.WebConsole;

/// <summary>The web console and the HTTP API: checks each request, and passes it to its route.</summary>
internal sealed class ConsoleApplication(IConsoleServer server, ConsoleSettings settings, ILoggerFactory loggers) : IAsyncDisposable
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    private readonly ConsoleServices _services = new(server, settings, loggers);
    private readonly CancellationTokenSource _stopping = new();

    public Logins Logins => _services.Logins;

    public async Task HandleAsync(HttpContext http)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        using var disconnect = http.RequestAborted.Register(timeout.Cancel);
        timeout.CancelAfter(_timeout);
        using var request = new ConsoleRequest(http, _services, timeout);
        bool isApi = new PathString(request.UrlPath).StartsWithSegments("/api");
        settings.PathPrefix.ApplyTo(http);
        SecurityHeaders.Add(http.Response.Headers);
        ConsoleException failure;
        try
        {
            await DispatchAsync(request, isApi, disconnect);
            return;
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException
            && (timeout.IsCancellationRequested || http.RequestAborted.IsCancellationRequested))
        {
            failure = new(Status503ServiceUnavailable, _stopping.IsCancellationRequested
                ? "The server is stopping. A change may have been applied."
                : $"The server has not responded within {_timeout.TotalSeconds} s. A change may have been applied.");
        }
        catch (Exception e) when (ConsoleException.Of(e) is { } known)
        {
            failure = known;
        }
        if (http.Response.HasStarted || http.RequestAborted.IsCancellationRequested)
            return;
        await (isApi ? ApiResponse.WriteProblemAsync(request, failure) : ErrorPages.ShowAsync(request, failure));
    }

    /// <summary>Ends the open requests, and closes the sessions of the console.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _services.Clients.DisposeAsync();
    }

    private async Task DispatchAsync(ConsoleRequest request, bool isApi, CancellationTokenRegistration disconnect)
    {
        var http = request.Http;
        if (!settings.AllowsRemote && !RequestOrigin.IsLoopback(http))
        {
            throw new ConsoleException(
                Status403Forbidden,
                "The console and the API serve only direct requests to localhost. For other host names and for requests through "
                + "a proxy, start the server with --console true.");
        }
        if (RequestOrigin.IsCrossSite(http.Request, allowsLinks: true))
            throw new ConsoleException(Status403Forbidden, "The request comes from another web site.");
        var route = Find(request, isApi ? ApiRoutes.All : PageRoutes.All);
        request.Visitor = request.Visitor with { User = await Logins.FindUserAsync(http, request.Token), UsesPages = !isApi };
        if (route.IsForm && request.Visitor.User is null && http.Request.HasFormContentType
            && !await FormLogin.TryLogInAsync(request))
            return;
        Authorize(route.Access, request.Visitor.User, isApi);
        RequestPaths.Check(request.Path, route.PathKind == RoutePath.NewZnode && request.Flag("sequential"));
        if (route.IsForm)
        {
            // At the second click, the browser abandons the first request. Its outcome must be known nevertheless.
            await request.ReadFieldsAsync();
            disconnect.Dispose();
        }
        await route.HandleAsync(request);
    }

    private void Authorize(RouteAccess access, ConsoleUser? user, bool isApi)
    {
        // The login page shows the hint itself.
        string hint = user is null && isApi ? $" {settings.Users.Hint}" : "";
        if (user is null && access == RouteAccess.Change)
            throw new ConsoleException(Status401Unauthorized, $"Every change needs a login.{hint}");
        if (user is null && access == RouteAccess.Read && !settings.AllowsAnonymousRead)
            throw new ConsoleException(Status401Unauthorized, $"Reading needs a login.{hint}");
        if (user is { IsReadOnly: true } && access == RouteAccess.Change)
            throw new ConsoleException(Status403Forbidden, $"The user {user.Name} may only read.");
    }

    private static Route Find(ConsoleRequest request, IReadOnlyList<Route> routes)
    {
        var http = request.Http;
        string method = HttpMethods.IsHead(http.Request.Method) ? HttpMethods.Get : http.Request.Method;
        var allowed = new List<string>();
        foreach (var route in routes)
        {
            if (route.Match(request.UrlPath) is not { } path)
                continue;
            request.Path = path;
            if (route.Method == method)
                return route;
            allowed.Add(route.Method);
        }
        if (allowed.Count == 0)
            throw new ConsoleException(Status404NotFound, "Nothing is served at this URL.");
        http.Response.Headers.Allow = string.Join(", ", allowed);
        throw new ConsoleException(Status405MethodNotAllowed, $"This URL accepts only {string.Join(", ", allowed)}.");
    }
}
