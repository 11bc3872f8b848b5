using Coordination.Hosting.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Coordination.Hosting.Ports;

/// <summary>A port with only <c>/metrics</c>, like that of ZooKeeper's provider for Prometheus.</summary>
/// <remarks>It shares the web server with the HTTP port. So its requests are answered first, and never reach the console.</remarks>
internal sealed partial class MetricsPort : IStartupFilter
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "The metrics port of the zoo.cfg stays closed: {Reason}")]
    public static partial void LogClosed(ILogger logger, string reason);

    /// <summary>Marks the connections of the port.</summary>
    public void Use(ListenOptions listen)
    {
        listen.Protocols = HttpProtocols.Http1;
        listen.Use(next => connection =>
        {
            connection.Features.Set(this);
            return next(connection);
        });
    }

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.Use((context, other) => context.Features.Get<MetricsPort>() is null ? other(context) : AnswerAsync(context));
        next(app);
    };

    private static async Task AnswerAsync(HttpContext context)
    {
        // Leave the thread that polls the sockets to the ZooKeeper clients.
        await Task.Yield();
        var result = context.Request.Path != "/metrics" ? Results.NotFound()
            : !HttpMethods.IsGet(context.Request.Method) && !HttpMethods.IsHead(context.Request.Method)
                ? Results.StatusCode(StatusCodes.Status405MethodNotAllowed)
            : SiloPages.Metrics(context);
        await result.ExecuteAsync(context);
    }
}
