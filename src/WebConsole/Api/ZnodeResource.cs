using System.Globalization;
using System.Text;
using System.Text.Json;
using Coordination.WebConsole.Changing;
using Coordination.WebConsole.Pages;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace Coordination.WebConsole.Api;

/// <summary><c>/api/v1/znodes/PATH</c>. The ETag of a znode is its version.</summary>
internal static class ZnodeResource
{
    private const int MaxAttempts = 5;

    public static async Task GetAsync(ConsoleRequest request)
    {
        var znode = await (await request.GetClientAsync()).GetDataAsync(request.Path, request.Token);
        string tag = TagOf(znode);
        if (request.Http.Request.GetTypedHeaders().IfNoneMatch.Any(known => known.Tag == tag || known.Tag == "*"))
        {
            request.Http.Response.StatusCode = Status304NotModified;
            request.Http.Response.Headers.ETag = tag;
            return;
        }
        await WriteAsync(request, request.Path, znode, Status200OK);
    }

    public static async Task PutAsync(ConsoleRequest request)
    {
        var (data, versionInBody) = await ReadDataAsync(request);
        int? version = ReadIfMatch(request) ?? versionInBody;
        bool onlyCreates = request.Http.Request.Headers.IfNoneMatch is [_, ..] values
            && (values == "*" ? true : throw ConsoleException.BadRequest("If-None-Match of a PUT must be *."));
        var client = await request.GetClientAsync();
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                if (onlyCreates || (version is null && !await ExistsAsync(request, client)))
                {
                    await CreateAsync(request, data, CreateOptions.Persistent);
                    return;
                }
                var stat = await request.Services.Audit.RecordAsync(request, [(PlannedChange.SetData, request.Path)], () =>
                    client.SetDataAsync(request.Path, data, version ?? ICoordinationClient.AnyVersion, request.Token).AsTask());
                await WriteAsync(request, request.Path, new Znode(data, stat), Status200OK);
                return;
            }
            catch (NodeExistsException) when (onlyCreates)
            {
                throw new ConsoleException(Status412PreconditionFailed, $"{request.Path} exists already.");
            }
            catch (CoordinationException e) when (
                e is NodeExistsException or NoNodeException { Operation: "setData" } && version is null && attempt < MaxAttempts)
            {
                // Another client has created or deleted the znode meanwhile.
            }
        }
    }

    public static async Task PostAsync(ConsoleRequest request) => await CreateAsync(
        request, (await ReadDataAsync(request)).Data,
        request.Flag("sequential") ? CreateOptions.PersistentSequential : CreateOptions.Persistent);

    public static async Task DeleteAsync(ConsoleRequest request)
    {
        int version = ReadIfMatch(request) ?? ICoordinationClient.AnyVersion;
        var client = await request.GetClientAsync();
        var znode = await TryReadAsync(request, client);
        if (request.Flag("recursive"))
        {
            var plan = await new SubtreePlans(request, client).DeleteAsync([]);
            if (version != ICoordinationClient.AnyVersion && plan.Changes[^1].Basis.Version != version)
                throw new BadVersionException("delete", request.Path, version);
            await plan.ApplyAsync(request);
        }
        else
        {
            await request.Services.Audit.RecordAsync(request, [(PlannedChange.Delete, request.Path)], async () =>
            {
                await client.DeleteAsync(request.Path, version, request.Token);
                return true;
            });
        }
        await ApiResponse.WriteAsync(request, ZnodeBody.Of(request.Path, znode), ApiJson.Default.ZnodeBody);
    }

    private static async Task CreateAsync(ConsoleRequest request, byte[] data, CreateOptions options)
    {
        var client = await request.GetClientAsync();
        var parents = request.Flag("parents") ? await new ZnodePlans(request, client).FindMissingParentsAsync(request.Path) : [];
        foreach (string parent in parents)
        {
            try
            {
                await CreateOneAsync(parent, [], CreateOptions.Persistent);
            }
            catch (NodeExistsException)
            {
                // Another client needs the same parent.
            }
        }
        var created = await CreateOneAsync(request.Path, data, options);
        request.Http.Response.Headers.Location = Urls.Of("api/v1/znodes", created.Path);
        await WriteAsync(request, created.Path, new Znode(data, created.Stat), Status201Created);

        Task<CreatedZnode> CreateOneAsync(string path, byte[] bytes, CreateOptions how) => request.Services.Audit.RecordAsync(
            request, [(PlannedChange.Create, path)], () => client.CreateAsync(path, bytes, how, request.Token).AsTask());
    }

    // An ACL can allow a write or a deletion without a read.
    private static async Task<bool> ExistsAsync(ConsoleRequest request, ICoordinationClient client)
    {
        try
        {
            return await client.ExistsAsync(request.Path, request.Token) is not null;
        }
        catch (AccessDeniedException)
        {
            return true;
        }
    }

    private static async Task<Znode?> TryReadAsync(ConsoleRequest request, ICoordinationClient client)
    {
        try
        {
            return await client.GetDataAsync(request.Path, request.Token);
        }
        catch (AccessDeniedException)
        {
            return null;
        }
    }

    private static Task WriteAsync(ConsoleRequest request, string path, Znode znode, int status)
    {
        request.Http.Response.StatusCode = status;
        request.Http.Response.Headers.ETag = TagOf(znode);
        return ApiResponse.WriteAsync(request, ZnodeBody.Of(path, znode), ApiJson.Default.ZnodeBody);
    }

    private static string TagOf(Znode znode) => string.Create(CultureInfo.InvariantCulture, $"\"{znode.Version}\"");

    // A shell easily removes the quotes, so they are optional.
    private static int? ReadIfMatch(ConsoleRequest request) => request.Http.Request.Headers.IfMatch switch
    {
        [] => null,
        ["*"] => ICoordinationClient.AnyVersion,
        [{ } tag] when int.TryParse(tag.Trim('"'), CultureInfo.InvariantCulture, out int version) => version,
        _ => throw ConsoleException.BadRequest("If-Match must be * or one version, such as \"3\"."),
    };

    private static async Task<(byte[] Data, int? Version)> ReadDataAsync(ConsoleRequest request)
    {
        byte[] body = await request.ReadBodyAsync();
        if (body.Length == 0 || !request.Http.Request.HasJsonContentType())
            return (body, null);
        try
        {
            var json = body.AsSpan().StartsWith(Encoding.UTF8.Preamble) ? body.AsSpan(Encoding.UTF8.Preamble.Length) : body;
            var write = JsonSerializer.Deserialize(json, ApiJson.Default.WriteBody) ?? throw new JsonException();
            return (write.Decode(), write.Version);
        }
        catch (JsonException e)
        {
            throw ConsoleException.BadRequest(
                $"A JSON body must be UTF-8 of the form {{\"data\": \"TEXT\"}}; the error is at {e.Path ?? "$"} "
                + $"in line {(e.LineNumber ?? 0) + 1}. To store the body itself, send it as application/octet-stream.");
        }
    }
}
