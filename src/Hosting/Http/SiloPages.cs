using Coordination.Hosting.Monitoring;

namespace Coordination.Hosting.Http;

/// <summary>The health and metrics pages.</summary>
internal static class SiloPages
{
    private static readonly string[] _methods = [HttpMethods.Get, HttpMethods.Head];

    public static void MapSiloPages(this WebApplication app)
    {
        // Leave the thread that polls the sockets to the ZooKeeper clients.
        app.Use(async (context, next) =>
        {
            await Task.Yield();
            await next(context);
        });
        app.MapLiveness();
        app.MapMethods("/healthz/ready", _methods, Readiness);
        // Not a redirection, which would be a success for a probe that does not follow it.
        app.MapMethods("/healthz", _methods, Readiness);
        app.MapMethods("/metrics", _methods, Metrics);
    }

    public static void MapLiveness(this WebApplication app) =>
        app.MapMethods("/healthz/live", _methods, () => Results.Text("live\n"));

    public static IResult NotReady(string why) => Results.Text(why, statusCode: StatusCodes.Status503ServiceUnavailable);

    public static IResult Metrics(HttpContext http) => Results.Text(
        Metric.Render(http.RequestServices.GetServices<IMetricSource>().SelectMany(static source => source.ReadMetrics())),
        Metric.ContentType);

    private static IResult Readiness(SiloHealth health) => health.ReadReadiness() is var (isReady, text) && isReady
        ? Results.Text($"{text}\n")
        : NotReady($"{text}\n");
}
