namespace Coordination.WebConsole.Api;

/// <summary>Sends the changes of a znode or a subtree as server-sent events.</summary>
/// <remarks>Only the last event of a zxid has an id, so a client that resumes misses no part of a transaction.</remarks>
internal static class EventStream
{
    public const string ContentType = "text/event-stream";

    // A stream must not outlive its login for long. Clients resume by themselves.
    private static readonly TimeSpan _maxDuration = TimeSpan.FromHours(1);

    // Proxies close idle connections.
    private static readonly TimeSpan _keepAlive = TimeSpan.FromSeconds(15);

    public static async Task SendAsync(ConsoleRequest request)
    {
        var scope = request.Flag("recursive") ? ChangeScope.Tree : ChangeScope.Znode;
        string id = request.Http.Request.Headers["Last-Event-ID"].FirstOrDefault() ?? request.Query("after");
        long? after = id.Length == 0 ? null : Ids.Parse(id, "The zxid");
        if (after < 0)
            throw ConsoleException.BadRequest("The zxid must not be negative.");
        if (!await request.Services.Streams.WaitAsync(TimeSpan.Zero, request.Token))
            throw new ConsoleException(StatusCodes.Status429TooManyRequests, "Too many event streams are open.");
        try
        {
            var client = await request.GetClientAsync();
            // Reports missing access with a status, and ensures that the client has seen the current zxid.
            await client.ExistsAsync(request.Path, request.Token);
            request.ExtendTimeout(_maxDuration);
            await SendChangesAsync(request, client, scope, after ?? client.LastZxidSeen);
        }
        finally
        {
            request.Services.Streams.Release();
        }
    }

    public static string NameOf(ZnodeChangeKind kind) => kind switch
    {
        ZnodeChangeKind.Created => "create",
        ZnodeChangeKind.Deleted => "delete",
        ZnodeChangeKind.DataSet => "setData",
        ZnodeChangeKind.AclSet => "setAcl",
        _ => "historyLost",
    };

    // Only SASL users and their links change while the server runs. The client's attempt to resume the stream then fails with 401.
    private static bool IsPasswordRemoved(ConsoleRequest request) =>
        request.Visitor.User is { Scheme: "sasl" or Access.ConsoleUser.LinkScheme } user
        && request.Services.Settings.Users.Find(user.Scheme, user.Name).All(present => present.Password != user.Password);

    private static async Task SendChangesAsync(ConsoleRequest request, CoordinationClient client, ChangeScope scope, long after)
    {
        request.Http.Response.ContentType = ContentType;
        request.Http.Response.Headers["X-Accel-Buffering"] = "no";
        if (HttpMethods.IsHead(request.Http.Request.Method))
            return;
        // Other servers begin with the event historyLost, when the watch is set.
        bool hasIds = client.Session?.Extensions.Has(Extension.WatchFrom) == true;
        var writer = new EventWriter(request);
        if (hasIds)
            await writer.WriteReadyAsync(after);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(request.Token);
        await using var changes =
            request.Server.WatchChangesAsync(request, client, after, scope, end.Token).GetAsyncEnumerator(end.Token);
        var next = changes.MoveNextAsync().AsTask();
        try
        {
            while (true)
            {
                await ((Task)next).WaitAsync(_keepAlive, request.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (IsPasswordRemoved(request))
                    return;
                if (!next.IsCompleted)
                {
                    await writer.WriteKeepAliveAsync();
                    continue;
                }
                if (!await next)
                    return;
                await writer.WriteAsync(changes.Current, hasIds && changes.Current.IsLastOfZxid);
                next = changes.MoveNextAsync().AsTask();
            }
        }
        finally
        {
            // An enumerator cannot be disposed while it is advancing.
            await end.CancelAsync();
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
