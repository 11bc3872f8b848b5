namespace Coordination.Client.Gateways;

/// <summary>Lets a process exit normally if it is stopped, as by SIGTERM, while its host waits for a silo.</summary>
/// <remarks>The start must throw. Otherwise the host would start the later services, of which a web server or a silo throws for the
/// cancelled token, and a caller of <c>StartAsync</c> would continue without a session. But <c>RunAsync</c> passes the exception
/// on, and few programs catch it, so the runtime would abort the process.</remarks>
internal static class InterruptedStart
{
    /// <summary>Creates the exception. If the program does not catch it, the process exits instead of aborting.</summary>
    public static OperationCanceledException Create(CancellationToken cancellationToken)
    {
        var interruption = new OperationCanceledException(
            "the application was stopped while it waited for a silo", cancellationToken);
        AppDomain.CurrentDomain.UnhandledException += (_, unhandled) =>
        {
            if (IsOnly(interruption, unhandled.ExceptionObject))
                Environment.Exit(Environment.ExitCode);
        };
        return interruption;
    }

    // A host that starts its services concurrently also reports the cancellations of the others.
    private static bool IsOnly(Exception interruption, object thrown) => thrown is AggregateException { InnerExceptions: var all }
        ? all.Contains(interruption) && all.All(static one => one is OperationCanceledException)
        : ReferenceEquals(thrown, interruption);
}
