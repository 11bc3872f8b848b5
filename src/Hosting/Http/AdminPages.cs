using System.Text.Encodings.Web;
using System.Text.Json;
using Coordination.ZooKeeperFrontend.FourLetterWords;

namespace Coordination.Hosting.Http;

/// <summary>The pages of ZooKeeper's AdminServer: <c>/commands</c> lists the commands, <c>/commands/NAME</c> runs one.</summary>
internal static class AdminPages
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(30);

    // Probes such as 'wget --spider' send HEAD.
    private static readonly string[] _methods = [HttpMethods.Get, HttpMethods.Head];

    /// <summary>Without <see cref="AdminCommands"/> among the services, the pages are those of a server that does not serve.
    /// </summary>
    public static void MapAdminPages(this WebApplication app)
    {
        var commands = app.Services.GetService<AdminCommands>();
        var version = app.Services.GetRequiredService<ServerVersion>();
        string list = string.Concat(AdminCommandNames.All.Order(StringComparer.Ordinal)
            .Select(static name => $"<a href=\"/commands/{name}\">{name}</a>\n<br/>\n"));
        // One command at a time, since some allocate memory for each watch.
        var gate = new SemaphoreSlim(1);
        app.MapMethods("/commands", _methods, () => Results.Text(list, "text/html; charset=utf-8"));
        app.MapMethods("/commands/{name}", _methods, (string name, HttpContext context) => AdminCommandNames.Find(name) switch
        {
            null => RejectAsync(context, name),
            "environment" => RespondAsync(context, "environment", response => WriteEnvironment(response.Json, version)),
            // A probe must not wait for a long listing.
            "ruok" when commands is { IsServing: true } => RespondAsync(context, "ruok", static _ => default),
            var command when commands is { IsServing: true } => RunAsync(context, commands, command, gate),
            var command => RejectWithoutServiceAsync(context, name, command),
        });
        app.MapPost("/commands/restore", context => RejectAsync(context, "restore"));
        app.MapPost("/commands/rest", context => RejectAsync(context, "rest"));
    }

    private static async Task RunAsync(HttpContext context, AdminCommands commands, string command, SemaphoreSlim gate)
    {
        var access = await context.RequestServices.GetRequiredService<AdminVisitors>().AuthorizeAsync(context, command);
        if (access.Rejection is var (status, error))
        {
            await FailAsync(context, command, status, error);
            return;
        }
        if (!await gate.WaitAsync(_timeout, context.RequestAborted))
        {
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            return;
        }
        try
        {
            await RespondAsync(context, command, response => commands.WriteAsync(command, response, access.MaySee));
        }
        finally
        {
            gate.Release();
        }
    }

    // ZooKeeper sends 200 for an unknown command. For one of its own, a backup job would then save the error as its snapshot.
    private static Task RejectAsync(HttpContext context, string name) => AdminCommandNames.ExplainMissing(name) is { } missing
        ? FailAsync(context, name, StatusCodes.Status501NotImplemented, missing)
        : FailAsync(context, name, StatusCodes.Status200OK, $"Unknown command: {name}");

    // Probes depend on ZooKeeper's status, which is 200 without a leader. Only its command monitor fails then, with 500.
    private static Task RejectWithoutServiceAsync(HttpContext context, string name, string command) => FailAsync(
        context, name, command is "monitor" ? StatusCodes.Status500InternalServerError : StatusCodes.Status200OK,
        FourLetterWordHandler.NotServing);

    private static Task FailAsync(HttpContext context, string name, int status, string error)
    {
        context.Response.StatusCode = status;
        return RespondAsync(context, name, response =>
        {
            response.Error = error;
            return default;
        });
    }

    private static async Task RespondAsync(HttpContext context, string name, Func<AdminResponse, ValueTask> writeAsync)
    {
        context.Response.ContentType = "application/json";
        using var response = new AdminResponse(context);
        response.Json.WriteStartObject();
        await writeAsync(response);
        response.Json.WriteString("command", name);
        response.Json.WriteString("error", response.Error);
        response.Json.WriteEndObject();
        await response.SendAsync();
    }

    private static ValueTask WriteEnvironment(Utf8JsonWriter json, ServerVersion version)
    {
        foreach (var (name, value) in ServerEnvironment.List(version))
            json.WriteString(name, value);
        return default;
    }
}

/// <summary>The JSON response to a command. It is sent incrementally, since some responses list a million watches.</summary>
internal sealed class AdminResponse(HttpContext context) : IDisposable
{
    private const int ChunkBytes = 16 * 1024;

    // The response is never part of an HTML page, so paths and DNs need not be escaped for HTML.
    private static readonly JsonWriterOptions _options =
        new() { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public Utf8JsonWriter Json { get; } = new(context.Response.BodyWriter, _options);

    /// <summary>Why the command has failed; null if it has not.</summary>
    public string? Error { get; set; }

    /// <summary>Sends the buffered data if it is a full chunk.</summary>
    public async ValueTask SendChunkAsync()
    {
        if (Json.BytesPending + context.Response.BodyWriter.UnflushedBytes >= ChunkBytes)
            await SendAsync();
    }

    public async ValueTask SendAsync()
    {
        Json.Flush();
        await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
    }

    public void Dispose() => Json.Dispose();
}
