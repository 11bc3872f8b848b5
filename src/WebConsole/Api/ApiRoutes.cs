using System.Text.Json.Serialization.Metadata;
using Coordination.WebConsole.Changing;
using Coordination.WebConsole.Pages.Sessions;
using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Api;

/// <summary>A parameter of the URL or a header.</summary>
internal sealed record ApiParameter(string Name, string Type, string Description, bool IsHeader = false)
{
    public bool IsRepeatable { get; init; }
}

/// <summary>A route of the API with its description for the OpenAPI document.</summary>
internal sealed record ApiOperation(string Id, string Summary, JsonTypeInfo Response, Route Route)
{
    private static readonly ApiParameter _stale = new(
        "stale", "boolean", "Accept old data instead of 503 if the server cannot confirm that it has all writes.");

    public ApiParameter[] Parameters { get; init; } = [];

    /// <summary>The statuses other than errors.</summary>
    public int[] Statuses { get; init; } = [StatusCodes.Status200OK];

    public bool HasBody { get; init; } = Route.Method is "PUT" or "POST";

    public string ContentType { get; init; } = ApiResponse.Json;

    /// <summary>Whether it reads znodes, and so must not respond with old data unless the request allows that.</summary>
    public bool ReadsZnodes { get; init; } = Route.Access == RouteAccess.Read && Route.HasPath;

    /// <summary>Includes the parameter of all operations that read znodes.</summary>
    public IEnumerable<ApiParameter> AllParameters => ReadsZnodes ? Parameters.Append(_stale) : Parameters;

    public async Task HandleAsync(ConsoleRequest request)
    {
        if (Route.Access == RouteAccess.Change)
            await ChangeCheck.RunAsync(request, this);
        if (ReadsZnodes && !request.Flag(_stale.Name))
            await ExpectCurrentDataAsync(request);
        await Route.HandleAsync(request);
    }

    private static async Task ExpectCurrentDataAsync(ConsoleRequest request)
    {
        await request.GetClientAsync();
        if (request.MayBeOutdated)
        {
            throw new ConsoleException(
                StatusCodes.Status503ServiceUnavailable,
                $"The server cannot confirm that it has all writes. Try another one, or accept old data with {_stale.Name}=true.");
        }
    }
}

/// <summary>The operations of the API. The dispatch and the OpenAPI document both use this list.</summary>
internal static class ApiRoutes
{
    private const string Root = "/api/v1";

    private static readonly ApiParameter _ifMatch = new(
        "If-Match", "string",
        "What the znode must have: its ETag \"CZXID:VERSION\", or only \"VERSION\", which a recreated znode can match. "
        + "A VERSION of * matches any.",
        IsHeader: true);

    private static readonly ApiParameter _ifNoneMatch = new(
        "If-None-Match", "string", "Respond with 304 if the znode has this ETag. A version alone never matches.", IsHeader: true);

    private static readonly ApiParameter _acl = new(
        "acl", "string", "The ACL of a new znode, such as world:anyone:r,auth::cdrwa; by default, the ACL of its parent.")
    {
        IsRepeatable = true,
    };

    private static readonly ApiParameter _onlyCreates = new("If-None-Match", "string", "*: only create the znode.", IsHeader: true);

    private static readonly ApiParameter _parents = new("parents", "boolean", "Create missing parents.");
    private static readonly ApiParameter _recursive = new("recursive", "boolean", "Include the descendants.");
    private static readonly ApiParameter _limit = new("limit", "integer", "The maximum number of results: 1 to 1000; default 100.");

    public static IReadOnlyList<ApiOperation> Operations { get; } =
    [
        new("getZnode", "Read a znode.", Json.ZnodeBody,
            Read("/znodes/{path}", ZnodeResource.GetAsync) with { PathKind = RoutePath.Exact })
        {
            Parameters = [_ifNoneMatch],
            Statuses = [200, 304],
        },
        new("putZnode", "Set the data of a znode, or create it.", Json.ZnodeBody, Change("PUT", ZnodeResource.PutAsync))
        {
            Parameters = [_ifMatch, _onlyCreates, _parents, _acl],
            Statuses = [200, 201],
        },
        new("createZnode", "Create a znode.", Json.ZnodeBody,
            Change("POST", ZnodeResource.PostAsync) with { PathKind = RoutePath.NewZnode })
        {
            Parameters =
            [
                new("sequential", "boolean", "Append a number to the path, which may then end with a slash."), _parents, _acl,
                _onlyCreates,
            ],
            Statuses = [201],
        },
        new("deleteZnode", "Delete a znode, and return its last data.", Json.ZnodeBody, Change("DELETE", ZnodeResource.DeleteAsync))
        {
            Parameters = [_ifMatch, _recursive],
        },
        new("getChildren", "List the children in order.", Json.ChildrenBody, Read("/children/{path}", ReadResources.ChildrenAsync))
        {
            Parameters =
            [
                new("after", "string", "The value of next in the previous page."),
                new("search", "string", "Only names that contain this text, in any case."), _limit,
            ],
        },
        new("getAcl", "Read the ACL of a znode.", Json.AclBody, Read("/acl/{path}", ReadResources.AclAsync)),
        new("getHistory", "List past changes, newest first.", Json.HistoryBody, Read("/history/{path}", ReadResources.HistoryAsync))
        {
            Parameters =
            [
                new("before", "string", "The value of next in the previous page."), _recursive, _limit,
                new("since", "string", "Only changes since this time, such as 10m or 2026-01-31T12:00:00Z, or after this zxid."),
                new("until", "string", "Only changes up to this time or zxid."),
                new("operation", "string", "Only these operations, separated by commas: create, setData, delete, setAcl."),
                new("client", "string", "Only the client with this session or address, or with this text in its name or identity."),
                new("search", "string", "Only paths that contain this text, in any case."),
                new("ephemeral", "boolean", "Include ephemeral descendants; default true."),
                new("group", "boolean", "List only the newest change of each path, with the number of its changes."),
            ],
        },
        new("getEvents", "Receive changes as server-sent events.", Json.EventBody, Read("/events/{path}", EventStream.SendAsync))
        {
            Parameters =
            [
                new("after", "string", "Begin after this zxid instead of now."), _recursive,
                new("Last-Event-ID", "string", "The id of the last processed event. It overrides after.", IsHeader: true),
            ],
            ContentType = EventStream.ContentType,
        },
        Report("getLocks", "List the locks, elections and queues in a subtree.", "/locks/{path}", Json.RecipeReport,
            static request => RecipeReport.ReadAsync(request, search: "", request.Flag("contended"))) with
        {
            Parameters = [new("contended", "boolean", "Only locks and elections for which clients wait or that have a problem.")],
        },
        Report("getJobs", "List the recurring jobs and the partitions in a subtree.", "/jobs/{path}", Json.JobReport,
            static request => JobReport.ReadAsync(request, search: "")),
        Report("getJob", "Read a recurring job with its results.", "/job/{path}", Json.JobDetails, JobOperations.ReadAsync),
        new("operateJob", "Pause, resume, run or cancel a recurring job.", Json.Job,
            new("POST", Root + "/job/{path}", RouteAccess.Change, static async request => await ApiResponse.WriteAsync(
                request, await JobOperations.SendAsync(request, name => request.Http.Request.Query[name].FirstOrDefault()),
                Json.Job)))
        {
            HasBody = false,
            Parameters =
            [
                new("action", "string", "pause, resume, run, rerun, rerun-dependents, force, mark, fill or cancel; required."),
                new("tick", "string", "The tick to run again, force or mark, or the only one to cancel."),
                new("from", "string", "The earliest time or date to fill or mark."),
                new("to", "string", "The latest time. A date includes that day, in the job's time zone."),
            ],
        },
        Report("getSize", "Measure a subtree and its largest children.", "/size/{path}", Json.SizeReport, SizeReport.ReadAsync),
        Report("getSessions", "List the sessions.", "/sessions", Json.SessionList,
            static request => request.Server.ReadSessionsAsync(request, withEphemerals: true)),
        new("endSession", "End a session, which releases its locks. Only for administrators.", Json.EndedSessionBody,
            new("DELETE", $"{Root}/sessions", RouteAccess.Change, static async request => await ApiResponse.WriteAsync(
                request, await SessionEnding.SendAsync(request, request.Flag("dryRun")), Json.EndedSessionBody)))
        {
            Parameters = [new("id", "string", "The session; required."), new("dryRun", "boolean", "Leave the session open.")],
        },
        new("createConsoleLink", "Make a link that logs in once. Only for administrators.", Json.ConsoleLinkBody,
            new("POST", $"{Root}/console-link", RouteAccess.Change, static async request => await ApiResponse.WriteAsync(
                request, await LinkMaking.SendAsync(request), Json.ConsoleLinkBody)))
        {
            HasBody = false,
        },
        Report("getTop", "List the busiest clients and paths of the last minute in a subtree.", "/top/{path}", Json.TopReport,
            static async request => (await TopModel.ReadAsync(request)).Report) with
        {
            ReadsZnodes = false,
            Parameters =
            [
                new("by", "string", "The order: requests (default), bytes, watches or errors."),
                new("limit", "integer", "The maximum number of clients, and of paths: 1 to 100; default 10."),
            ],
        },
        Report("getCluster", "Read the state of the servers.", "/cluster", Json.ClusterReport,
            static request => request.Server.ReadClusterAsync(request.Token)),
        Report("getFigures", "Read the figures of the last hour.", "/figures", Json.FigureReport, static request =>
            request.Server.ReadFiguresAsync(request.Number("seconds", otherwise: 3600, min: 1, max: 3600), request.Token)) with
        {
            Parameters = [new("seconds", "integer", "How far back to read: 1 to 3600; default 3600.")],
        },
    ];

    public static IReadOnlyList<Route> All { get; } =
    [
        .. Operations.Select(static operation => operation.Route with { HandleAsync = operation.HandleAsync }),
        new("GET", $"{Root}/openapi.json", RouteAccess.Public, OpenApiDocument.SendAsync),
    ];

    private static ApiJson Json => ApiJson.Default;

    private static Route Read(string template, Func<ConsoleRequest, Task> handle) =>
        new("GET", Root + template, RouteAccess.Read, handle);

    private static Route Change(string method, Func<ConsoleRequest, Task> handle) =>
        new(method, Root + "/znodes/{path}", RouteAccess.Change, handle);

    private static ApiOperation Report<T>(
        string id, string summary, string template, JsonTypeInfo<T> type, Func<ConsoleRequest, Task<T>> read) =>
        new(id, summary, type, Read(template, async request => await ApiResponse.WriteAsync(request, await read(request), type)));
}
