namespace Coordination.Client.Hosting;

/// <summary>Configures the start of an application, and all its recurring jobs and queue workers. Set it with
/// <c>services.Configure</c>.</summary>
/// <remarks>By default, work is cancelled five seconds before the host's ShutdownTimeout, or after half of a timeout below 10 s.
/// Leaders, partitions, providers and programs without an IHostApplicationLifetime never wait for the application's
/// start.</remarks>
public sealed class CoordinationHostOptions
{
    /// <summary>Whether the start of a host with <c>AddCoordinationOrleansClient</c> waits for a silo. True by default.</summary>
    /// <remarks>If it is false, the client connects in the background without a time limit, as a client over TCP does. Until then,
    /// the health check is unhealthy, requests of the session wait, and <c>IClusterClient.GetGrain</c> throws. If the silos belong
    /// to another cluster, the application stops with the exit code 1.</remarks>
    public bool WaitForSilo { get; set; } = true;

    /// <summary>Whether jobs and queue workers take work only after all hosted services have started. True by default. Set it to
    /// false if the start of a service waits for their work.</summary>
    public bool WaitForApplicationStarted { get; set; } = true;

    /// <summary>How long running work may continue after the application has begun to stop, up to 30 days. Its token is then
    /// cancelled. With the default of null, that happens shortly before the host's <c>ShutdownTimeout</c>.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is negative or too long.</exception>
    public TimeSpan? DrainTimeout
    {
        get;
        set => field = value < TimeSpan.Zero || value > TimeSpan.FromDays(30)
            ? throw new ArgumentOutOfRangeException(nameof(DrainTimeout), value, "the time must be from zero to 30 days")
            : value;
    }

    /// <summary>How many attempts of recurring jobs this host runs at once; null, the default, for no limit. A further tick is left
    /// to other instances, and does not count as missed while it waits.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The number is less than 1.</exception>
    public int? MaxRunningJobs
    {
        get;
        set => field = value < 1
            ? throw new ArgumentOutOfRangeException(nameof(MaxRunningJobs), value, "the limit must be at least 1")
            : value;
    }
}
