using Coordination.WebConsole.Access;
using Coordination.WebConsole.Forms;
using Coordination.WebConsole.Pages.Changes;
using Coordination.WebConsole.Pages.Cluster;
using Coordination.WebConsole.Pages.Jobs;
using Coordination.WebConsole.Pages.Recipes;
using Coordination.WebConsole.Pages.Sessions;
using Coordination.WebConsole.Pages.Tree;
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
        Form("/job/{path}", JobForm.SubmitAsync, Show<JobPage, JobModel>(JobModel.ReadAsync)),
        Page<DeadLettersPage, DeadLettersModel>("/dead-letters/{path}", DeadLettersModel.ReadAsync),
        Form(
            "/dead-letters/{path}", DeadLettersModel.SubmitAsync,
            Show<DeadLettersPage, DeadLettersModel>(DeadLettersModel.ReadAsync)),
        Page<QueuesPage, QueuesModel>("/queues/{path}", QueuesModel.ReadAsync),
        Page<SessionsPage, SessionsModel>("/sessions", SessionsModel.ReadAsync),
        Page<SessionPage, SessionModel>("/session", SessionModel.ReadAsync),
        new("GET", "/session/end", RouteAccess.Change, SessionEndModel.ReviewAsync),
        Form("/session/end", SessionEndModel.SubmitAsync, SessionEndModel.ReviewAsync),
        new("GET", "/restrictions", RouteAccess.Change, RestrictionsModel.ShowAsync),
        Form("/restrictions", RestrictionsModel.SubmitAsync, RestrictionsModel.ShowAsync),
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
            Form(
                $"/{action}/{{path}}", request => ChangeFlow.SubmitAsync(request, action),
                request => ChangeFlow.ShowAsync(request, action)),
        ]),
    ];

    private static Route Page<TPage, TModel>(string template, Func<ConsoleRequest, Task<TModel>> read)
        where TPage : ConsolePage<TModel> =>
        new("GET", template, RouteAccess.Read, Show<TPage, TModel>(read));

    private static Func<ConsoleRequest, Task> Show<TPage, TModel>(Func<ConsoleRequest, Task<TModel>> read)
        where TPage : ConsolePage<TModel> =>
        async request => await request.Services.Pages.ShowAsync<TPage, TModel>(request, await read(request));

    private static Route Form(
        string template, Func<ConsoleRequest, Task<FormOutcome>> submit, Func<ConsoleRequest, Task> showAgain) =>
        new("POST", template, RouteAccess.Change, new FormFlow(submit, showAgain).HandleAsync) { IsForm = true };

    // The target of the form in which the user types a path.
    private static Task OpenAsync(ConsoleRequest request)
    {
        // A name can begin or end with a space, so only the spaces before the first slash are no part of the path.
        string typed = request.Query("path");
        typed = typed.TrimStart().StartsWith('/') ? typed.TrimStart() : typed;
        // The browser would resolve dot segments in the new URL, and show another znode.
        string path = RequestPaths.Check("/" + typed.Trim('/'));
        request.Http.Response.SeeOther(request.Query("page") == "history" ? Urls.Of("history", path) : Urls.Tree(path));
        return Task.CompletedTask;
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
