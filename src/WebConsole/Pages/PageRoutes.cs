using Coordination.WebConsole.Access;
using Coordination.WebConsole.Changing;
using Coordination.WebConsole.Reading;
using Coordination.WebConsole.Servers;

namespace Coordination.WebConsole.Pages;

/// <summary>The URLs of the console.</summary>
internal static class PageRoutes
{
    public static IReadOnlyList<Route> All { get; } =
    [
        Page<TreePage, TreeModel>("/", TreeModel.ReadAsync),
        Page<TreePage, TreeModel>("/tree/{path}", TreeModel.ReadAsync),
        Page<BranchPage, BranchModel>("/branch/{path}", BranchModel.ReadAsync),
        Page<HistoryView, HistoryModel>("/history/{path}", HistoryModel.ReadAsync),
        Page<LocksPage, LocksModel>("/locks/{path}", LocksModel.ReadAsync),
        Page<JobsPage, JobsModel>("/jobs/{path}", JobsModel.ReadAsync),
        Page<JobPage, JobModel>("/job/{path}", JobModel.ReadAsync),
        new("POST", "/job/{path}", RouteAccess.Change, OperateJobAsync),
        Page<DeadLettersPage, DeadLettersModel>("/dead-letters/{path}", DeadLettersModel.ReadAsync),
        new("POST", "/dead-letters/{path}", RouteAccess.Change, DeadLettersModel.SubmitAsync),
        Page<QueuesPage, QueuesModel>("/queues/{path}", QueuesModel.ReadAsync),
        Page<SessionsPage, SessionsModel>("/sessions", SessionsModel.ReadAsync),
        Page<SessionPage, SessionModel>("/session", SessionModel.ReadAsync),
        new("GET", "/session/end", RouteAccess.Change, SessionEndModel.ReviewAsync),
        new("POST", "/session/end", RouteAccess.Change, SessionEndModel.SubmitAsync),
        new("GET", "/restrictions", RouteAccess.Change, RestrictionsModel.ShowAsync),
        new("POST", "/restrictions", RouteAccess.Change, RestrictionsModel.SubmitAsync),
        Page<TopPage, TopModel>("/top/{path}", TopModel.ReadAsync),
        Page<ClusterPage, ClusterReport>("/cluster", request => request.Server.ReadClusterAsync(request.Token)),
        Page<SizePage, SizeReport>("/size/{path}", SizeReport.ReadAsync),
        new("GET", "/open", RouteAccess.Public, OpenAsync),
        new("GET", "/download/{path}", RouteAccess.Read, DownloadAsync) { PathKind = RoutePath.Exact },
        new("GET", "/orleans/{path}", RouteAccess.Read, ShowDashboardAsync),
        new("GET", "/assets/{path}", RouteAccess.Public, StaticFiles.SendAsync),
        new("GET", "/login", RouteAccess.Public, LoginModel.ShowAsync),
        new("POST", "/login", RouteAccess.Public, LoginModel.LogInAsync),
        new("GET", "/login/link", RouteAccess.Public, LoginModel.OpenLinkAsync),
        new("POST", "/logout", RouteAccess.Public, LoginModel.LogOutAsync),
        .. ChangeForm.Actions.SelectMany(static action => (Route[])
        [
            new("GET", $"/{action}/{{path}}", RouteAccess.Change, request => ChangeFlow.OpenAsync(request, action)),
            new("POST", $"/{action}/{{path}}", RouteAccess.Change, request => ChangeFlow.SubmitAsync(request, action)),
        ]),
    ];

    private static Route Page<TPage, TModel>(string template, Func<ConsoleRequest, Task<TModel>> read)
        where TPage : ConsolePage<TModel> =>
        new("GET", template, RouteAccess.Read,
            async request => await request.Services.Pages.ShowAsync<TPage, TModel>(request, await read(request)));

    // The target of the form in which the user types a path.
    private static Task OpenAsync(ConsoleRequest request)
    {
        // The browser would resolve dot segments in the new URL, and show another znode.
        string path = RequestPaths.Check("/" + request.Query("path").Trim('/'));
        request.Http.Response.SeeOther(request.Query("page") == "history" ? Urls.Of("history", path) : Urls.Tree(path));
        return Task.CompletedTask;
    }

    private static async Task OperateJobAsync(ConsoleRequest request)
    {
        var form = await request.ReadFormAsync();
        await JobOperations.SendAsync(request, name => form[name].FirstOrDefault());
        request.Http.Response.SeeOther(Urls.Of("job", request.Path));
    }

    private static async Task DownloadAsync(ConsoleRequest request)
    {
        var znode = await (await request.GetClientAsync()).GetDataAsync(request.Path, request.Token);
        request.Http.Response.Headers.ContentDisposition = "attachment";
        await request.Http.Response.WriteAllAsync("application/octet-stream", znode.Data);
    }

    private static Task ShowDashboardAsync(ConsoleRequest request)
    {
        var dashboard = request.Services.Settings.OrleansDashboard ?? throw new ConsoleException(
            StatusCodes.Status404NotFound, "Orleans' dashboard needs a silo with --orleans-dashboard true.");
        SecurityHeaders.RelaxForDashboard(request.Http.Response.Headers);
        return dashboard(request.Http);
    }
}
