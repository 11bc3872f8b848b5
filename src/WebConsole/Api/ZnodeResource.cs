using System.Text.Json;
using Coordination.WebConsole.Changing;
using Coordination.WebConsole.Pages;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace Coordination.WebConsole.Api;

/// <summary><c>/api/v1/znodes/PATH</c>. The ETag of a znode is its czxid with its version.</summary>
internal static class ZnodeResource
{
    private const int MaxAttempts = 5;

    public static async Task GetAsync(ConsoleRequest request)
    {
        var znode = await (await request.GetClientAsync()).GetDataAsync(request.Path, request.Token);
        if (ZnodeCondition.IsUnmodified(request.Http.Request, znode.Stat))
        {
            request.Http.Response.StatusCode = Status304NotModified;
            request.Http.Response.Headers.ETag = ZnodeCondition.TagOf(znode.Stat);
            return;
        }
        await WriteAsync(request, request.Path, znode, Status200OK);
    }

    public static async Task PutAsync(ConsoleRequest request)
    {
        var (data, json) = await ReadDataAsync(request);
        var ifMatch = ZnodeCondition.ReadIfMatch(request.Http.Request);
        var condition = json is null ? ifMatch : json.ConditionFor(request.Path, ifMatch);
        bool onlyCreates = ZnodeCondition.OnlyCreates(request.Http.Request);
        if (onlyCreates && (ifMatch is not null || json is { HasOwnCondition: true }))
            throw ChangeCheck.Rejection("If-None-Match: * only creates the znode, so it cannot have a version or a czxid");
        var client = await request.GetClientAsync();
        var acl = new NewZnodeAcl(request, client);
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                if (onlyCreates || (condition is null && !await ExistsAsync(request, client)))
                {
                    await CreateAsync(request, data, CreateOptions.Persistent, acl);
                    return;
                }
                // A script sends this if its variable is not set. It can create an empty znode, but must erase no data.
                if (json is null && request.Http.Request.HasJsonContentType())
                    throw ChangeCheck.Rejection("the JSON body is missing. To remove the data, send {\"data\": \"\"}");
                await acl.ExpectOnZnodeAsync();
                var stat = await request.Services.Audit.RecordAsync(
                    request, [(PlannedChange.SetData, request.Path)], () => SetAsync(request, client, data, condition ?? new()));
                await WriteAsync(request, request.Path, new Znode(data, stat), Status200OK);
                return;
            }
            catch (NodeExistsException) when (onlyCreates)
            {
                throw new ConsoleException(Status412PreconditionFailed, $"{request.Path} exists already.");
            }
            catch (CoordinationException e) when (
                e is NodeExistsException or NoNodeException { Operation: "setData" or "getACL" } && condition is null
                && attempt < MaxAttempts)
            {
                // Another client has created or deleted the znode meanwhile.
            }
        }
    }

    public static async Task PostAsync(ConsoleRequest request)
    {
        bool isSequential = request.Flag("sequential");
        // As in ZooKeeper's own client, the number would be appended to the chroot, and so create a sibling of it.
        if (isSequential && request.Path == "/"
            && request.Server.ClientOptionsFor(request.Visitor).ConnectionString.TrimEnd('/').Contains('/'))
        {
            throw ConsoleException.BadRequest("Directly below a chroot, a sequential znode needs a name, such as /item-.");
        }
        var (data, json) = await ReadDataAsync(request);
        _ = ZnodeCondition.OnlyCreates(request.Http.Request);
        if (json is { HasOwnCondition: true })
            throw ChangeCheck.Rejection("a POST only creates the znode, so it cannot have a version or a czxid. Use PUT");
        var acl = new NewZnodeAcl(request, await request.GetClientAsync());
        await CreateAsync(request, data, isSequential ? CreateOptions.PersistentSequential : CreateOptions.Persistent, acl);
    }

    public static async Task DeleteAsync(ConsoleRequest request)
    {
        var (version, czxid) = ZnodeCondition.ReadIfMatch(request.Http.Request) ?? new();
        var client = await request.GetClientAsync();
        var znode = await PermittedReads.OrAsync<Znode?>(null, async () => await client.GetDataAsync(request.Path, request.Token));
        if (request.Flag("recursive"))
        {
            var plan = await new SubtreePlans(request, client).DeleteAsync([]);
            if (version != ICoordinationClient.AnyVersion && plan.Changes[^1].Basis.Version != version)
                throw new BadVersionException("delete", request.Path, version);
            await plan.ApplyAsync(request, czxid);
        }
        else
        {
            await request.Services.Audit.RecordAsync(request, [(PlannedChange.Delete, request.Path)], async () =>
            {
                if (czxid is null)
                    await client.DeleteAsync(request.Path, version, request.Token);
                else
                    await CzxidCheck.CommitAsync(request, czxid, transaction => transaction.Delete(request.Path, version));
                return true;
            });
        }
        await ApiResponse.WriteAsync(request, ZnodeBody.Of(request.Path, znode), ApiJson.Default.ZnodeBody);
    }

    private static async Task<Stat> SetAsync(
        ConsoleRequest request, ICoordinationClient client, byte[] data, ZnodeCondition condition)
    {
        if (condition.Czxid is null)
            return await client.SetDataAsync(request.Path, data, condition.Version, request.Token);
        var result = await CzxidCheck.CommitAsync(
            request, condition.Czxid, transaction => transaction.SetData(request.Path, data, condition.Version));
        return ((SetDataResult)result).Stat;
    }

    private static async Task CreateAsync(ConsoleRequest request, byte[] data, CreateOptions options, NewZnodeAcl acl)
    {
        var client = await request.GetClientAsync();
        var parents = request.Flag("parents") ? await new ZnodePlans(request, client).FindMissingParentsAsync(request.Path) : [];
        var ofParents = parents.Count == 0 ? null : new CreateOptions { Acl = await acl.ForParentsAsync(parents[0]) };
        foreach (string parent in parents)
        {
            try
            {
                await CreateOneAsync(parent, [], ofParents!);
            }
            catch (NodeExistsException)
            {
                // Another client needs the same parent.
            }
        }
        var created = await CreateOneAsync(request.Path, data, options with { Acl = await acl.ForZnodeAsync() });
        request.Http.Response.Headers.Location = Urls.Of("api/v1/znodes", created.Path);
        await WriteAsync(request, created.Path, new Znode(data, created.Stat), Status201Created);

        Task<CreatedZnode> CreateOneAsync(string path, byte[] bytes, CreateOptions how) => request.Services.Audit.RecordAsync(
            request, [(PlannedChange.Create, path)], () => client.CreateAsync(path, bytes, how, request.Token).AsTask());
    }

    // An ACL can allow a write or a deletion without a read.
    private static Task<bool> ExistsAsync(ConsoleRequest request, ICoordinationClient client) =>
        PermittedReads.OrAsync(true, async () => await client.ExistsAsync(request.Path, request.Token) is not null);

    private static Task WriteAsync(ConsoleRequest request, string path, Znode znode, int status)
    {
        request.Http.Response.StatusCode = status;
        request.Http.Response.Headers.ETag = ZnodeCondition.TagOf(znode.Stat);
        return ApiResponse.WriteAsync(request, ZnodeBody.Of(path, znode), ApiJson.Default.ZnodeBody);
    }

    private static async Task<(byte[] Data, WriteBody? Json)> ReadDataAsync(ConsoleRequest request)
    {
        byte[] body = await request.ReadBodyAsync();
        if (body.Length == 0 || !request.Http.Request.HasJsonContentType())
            return (body, null);
        try
        {
            var write = JsonSerializer.Deserialize(new MemoryStream(body), ApiJson.Default.WriteBody) ?? throw new JsonException();
            return (write.Decode(), write);
        }
        catch (JsonException e)
        {
            throw ConsoleException.BadRequest(
                $"A JSON body must be UTF-8 of the form {{\"data\": \"TEXT\"}}; the error is at {e.Path ?? "$"} "
                + $"in line {(e.LineNumber ?? 0) + 1}. To store the body itself, send it as application/octet-stream.");
        }
    }
}
