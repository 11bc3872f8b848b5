using Coordination.Hosting.Options;
using Coordination.Server.Memory;
using Coordination.WebConsole;
using Coordination.WebConsole.Access;
using Coordination.WebConsole.Servers;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.Hosting.Http.ConsoleHosting;

/// <summary>Passes requests to the web console. It is created at the first one, so that a silo without visitors does not even load
/// its assemblies.</summary>
internal sealed class ConsoleHost(IServiceProvider services, SiloOptions options, ReadOnlyMemory<byte> key)
{
    private static readonly TimeSpan _closeTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private RequestDelegate? _handle;
    private IAsyncDisposable? _console;

    /// <summary>The middleware that serves every URL that the silo's other pages do not.</summary>
    public Task HandleAsync(HttpContext context, RequestDelegate next)
    {
        if (context.GetEndpoint() is not null)
            return next(context);
        if (!options.Console.IsEnabled)
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            context.Response.ContentType = "text/plain; charset=utf-8";
            return context.Response.WriteAsync(
                "The console and the HTTP API are off; --console true enables them. See /healthz, /metrics and /commands.\n");
        }
        if (context.Features.Get<TlsIdentities>() is not null)
            context.Request.Scheme = Uri.UriSchemeHttps;
        RequestDelegate handle;
        lock (_lock)
            handle = _handle ??= Create();
        return handle(context);
    }

    /// <summary>Identifies the visitor of another page of the port as the console does, even if the console is off.</summary>
    /// <returns>Null without a login, and when the silo stops.</returns>
    /// <exception cref="ConsoleException">The request has wrong credentials.</exception>
    public ValueTask<ConsoleUser?> FindUserAsync(HttpContext context)
    {
        ConsoleApplication? console;
        lock (_lock)
        {
            _handle ??= Create();
            console = (ConsoleApplication?)_console;
        }
        return console?.Logins.FindUserAsync(context, context.RequestAborted) ?? default;
    }

    /// <summary>Closes the console's sessions while the silo can still write to the log.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        IAsyncDisposable? console;
        lock (_lock)
        {
            (console, _console) = (_console, null);
            _handle ??= static context => Results.StatusCode(StatusCodes.Status503ServiceUnavailable).ExecuteAsync(context);
        }
        // While the log is unavailable, the sessions cannot be closed. They then expire.
        if (console is not null)
            await console.DisposeAsync().AsTask().WaitAsync(_closeTimeout, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private RequestDelegate Create()
    {
        var settings = new ConsoleSettings(ActivatorUtilities.CreateInstance<SiloUsers>(services), key)
        {
            AllowsRemote = options.Console.AllowsRemote,
            AllowsAnonymousRead = options.Console.AllowsAnonymousRead,
            PathPrefix = new PathPrefix(options.Console.PathPrefix),
            OrleansDashboard = options.Console.HasOrleansDashboard ? OrleansDashboard.ServeAsync : null,
        };
        var console =
            new ConsoleApplication(new SiloServer(services, options), settings, services.GetRequiredService<ILoggerFactory>());
        _console = console;
        var budget = services.GetRequiredService<MemoryBudget>();
        return async context =>
        {
            using var memory = new ResponseMemory(context, budget);
            context.Features.Set<IResponseMemory>(memory);
            await console.HandleAsync(context);
        };
    }
}
