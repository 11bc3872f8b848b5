using Coordination.Gateway.Serving;
using Coordination.Hosting.Options;
using Coordination.Hosting.Ports;
using Coordination.Server.Cluster;
using Coordination.Storage;

namespace Coordination.Hosting.Modes;

/// <summary>The lease and the tasks of a silo whose log other silos append to.</summary>
internal static class SharedLog
{
    // An older replica may contain sessions that another silo has taken over after the lease expired.
    public static TimeSpan SyncLimitOf(SiloOptions options) => TimeSpan.FromTicks(
        Math.Min(options[KnownOptions.SyncLimit].Ticks, new SiloLease(options[KnownOptions.SiloLease]).HeartbeatTimeout.Ticks));

    public static void StartTasks(SiloTasks tasks)
    {
        tasks.Run(tasks.Get<SiloLiveness>().RunAsync);
        tasks.Run(tasks.Get<LogFollower>().RunAsync);
        tasks.Run(tasks.Get<LeaseGuard>().RunAsync);
        tasks.Run(tasks.Get<IsolationDetector>().RunAsync);
        tasks.Run(tasks.Get<ServingMonitor>().RunAsync);
        tasks.Run(tasks.Get<ConfigPublisher>().RunAsync);
    }

    /// <summary>Adds the silo to the table, which begins its lease. Once begun, this is not cancelled.</summary>
    /// <returns>All silos in the table.</returns>
    public static async Task<IReadOnlyList<SiloRecord>> RegisterAsync(
        ISiloTable silos, LoadedState state, SiloOptions options, string clientAddress, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var entry = new SiloEntry(state.Replica.Identity, clientAddress, options.PeerType, options[KnownOptions.FormatLevel])
        {
            IsUnpublished = !options.PublishesClientAddress,
            SecureAddress = SecurePort.AddressOf(options),
        };
        long requested = state.Permission.Now;
        await silos.RegisterAsync(entry, CancellationToken.None);
        state.Permission.SetLeaseEnd(new SiloLease(options[KnownOptions.SiloLease]).EndOfService(requested));
        // From now on, an outage of the log is noticed, also before LogFollower reads it.
        state.Permission.LogResponded(requested);
        return await silos.ReadAsync(CancellationToken.None);
    }
}
