using System.Globalization;
using Coordination.WebConsole.Access;
using Coordination.WebConsole.Servers;
using Microsoft.AspNetCore.Http.Features;

namespace Coordination.WebConsole;

/// <summary>A request to the console or the API, with its user and its client.</summary>
internal sealed class ConsoleRequest(HttpContext http, ConsoleServices services, CancellationTokenSource timeout) : IDisposable
{
    private static readonly TimeSpan _syncTimeout = TimeSpan.FromSeconds(2);

    private ClientLease? _lease;

    public HttpContext Http => http;

    public ConsoleServices Services => services;

    public IConsoleServer Server => services.Server;

    /// <exception cref="ConsoleException">The server has no history.</exception>
    public IHistorySource History => Server.History
        ?? throw new ConsoleException(StatusCodes.Status404NotFound, "Only the console of a silo has the history.");

    public Visitor Visitor { get; set; } = Visitor.Anonymous(http);

    /// <summary>The decoded path of the URL, without the <see cref="PathPrefix"/>.</summary>
    public string UrlPath { get; } = services.Settings.PathPrefix.RemoveFrom(RequestPaths.Decode(http));

    /// <summary>The znode in the URL.</summary>
    public string Path { get; set; } = "/";

    /// <summary>Whether <see cref="GetClientAsync"/> could not confirm that the server has all acknowledged writes.</summary>
    public bool MayBeOutdated { get; private set; }

    /// <summary>Cancelled when the browser disconnects, the console stops, or the request takes too long.</summary>
    public CancellationToken Token => timeout.Token;

    /// <summary>Rejects the request unless the console is that of a silo, which alone has a history.</summary>
    public void RequireSilo(string ability)
    {
        if (Server.History is null)
            throw new ConsoleException(StatusCodes.Status404NotFound, $"Only the console of a silo {ability}.");
    }

    public void ExtendTimeout(TimeSpan limit) => timeout.CancelAfter(limit);

    /// <summary>A parameter of the URL; empty if it is missing.</summary>
    public string Query(string name) => http.Request.Query[name].FirstOrDefault() ?? "";

    public bool Flag(string name) => Query(name).ToLowerInvariant() switch
    {
        "" or "false" => false,
        "true" => true,
        _ => throw ConsoleException.BadRequest($"The parameter {name} must be true or false."),
    };

    public int Number(string name, int otherwise, int min, int max) =>
        Query(name) is not { Length: > 0 } text ? otherwise
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number >= min && number <= max
            ? number
            : throw ConsoleException.BadRequest($"The parameter {name} must be a number from {min} to {max}.");

    /// <summary>The client with the visitor's identities. It sees the writes that other silos have acknowledged, unless
    /// <see cref="MayBeOutdated"/> is set.</summary>
    public async ValueTask<CoordinationClient> GetClientAsync()
    {
        if (_lease is not null)
            return _lease.Client;
        _lease = services.Clients.Lease(Visitor);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Token);
        limit.CancelAfter(_syncTimeout);
        try
        {
            await _lease.Client.SyncAsync("/", limit.Token);
        }
        catch (Exception e) when (
            e is ReadOnlyServerException || (e is OperationCanceledException && !Token.IsCancellationRequested))
        {
            // During an outage, a page with old data is more useful than none.
            MayBeOutdated = true;
        }
        return _lease.Client;
    }

    /// <summary>Reads the body, which may contain the data of a znode in any encoding.</summary>
    public async Task<byte[]> ReadBodyAsync()
    {
        LimitBody(MaxBodyLength);
        using var body = new MemoryStream();
        await http.Request.Body.CopyToAsync(body, Token);
        // A silo completes reads on the thread that polls the sockets.
        await Task.Yield();
        return body.ToArray();
    }

    public async Task<IFormCollection> ReadFormAsync(int? maxLength = null)
    {
        if (http.Request.ContentType?.StartsWith("application/x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase) != true)
            throw new ConsoleException(StatusCodes.Status415UnsupportedMediaType, "The request does not contain a form.");
        LimitBody(maxLength ?? MaxBodyLength);
        try
        {
            var form =
                await new FormFeature(http.Request, new FormOptions { ValueLengthLimit = int.MaxValue }).ReadFormAsync(Token);
            await Task.Yield();
            return form;
        }
        catch (InvalidDataException e)
        {
            throw ConsoleException.BadRequest($"The form is invalid: {e.Message}");
        }
    }

    public void Dispose() => _lease?.Dispose();

    // One byte takes up to six characters: a line break in a form, or an escape in JSON.
    private int MaxBodyLength => (int)Math.Min(6L * Server.MaxRequestLength + 64 * 1024, int.MaxValue);

    private void LimitBody(int length)
    {
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
            size.MaxRequestBodySize = length;
    }
}
