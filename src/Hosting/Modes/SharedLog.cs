using Coordination.Hosting.Options;
using Coordination.Hosting.Ports;
using Coordination.Server.Cluster;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.Hosting.Modes;

/// <summary>The lease and the tasks of a silo whose log other silos append to.</summary>
internal static class SharedLog
{
    public static Type[] ServicesForOrleans => [typeof(ISiloTable)];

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

    /// <inheritdoc cref="SiloVersionCheck.RunAsync"/>
    public static Task CheckVersionsAsync(ISiloTable silos, SiloOptions options, CancellationToken cancellationToken) =>
        SiloVersionCheck.RunAsync(silos, new SiloLease(options[KnownOptions.SiloLease]), TimeProvider.System, cancellationToken);

    /// <summary>Adds the silo to the table, which begins its lease. Once begun, this is not cancelled.</summary>
    /// <returns>All silos in the table.</returns>
    public static async Task<IReadOnlyList<SiloRecord>> RegisterAsync(
        ISiloTable silos, LoadedState state, SiloMode mode, string clientAddress, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var options = mode.Options;
        var lease = new SiloLease(options[KnownOptions.SiloLease]);
        var entry = new SiloEntry(state.Replica.Identity, clientAddress, options.PeerType, options[KnownOptions.FormatLevel])
        {
            IsUnpublished = !options.PublishesClientAddress,
            SecureAddress = SecurePort.AddressOf(options),
            Times = lease.ToTimes(SyncLimitOf(options), state.Permission),
            Options = OptionComparison.Encode(ListComparedOptions(mode, isEnsemble: state.Store.Log.LeaderLink is not null))
                + SiloVersionCheck.Mark,
        };
        long requested = state.Permission.Now;
        await silos.RegisterAsync(entry, CancellationToken.None);
        state.Permission.SetLeaseEnd(lease.EndOfService(requested));
        // From now on, an outage of the log is noticed, also before LogFollower reads it.
        state.Permission.LogResponded(requested);
        return await silos.ReadAsync(CancellationToken.None);
    }

    // The options for which a difference changes what the other silos do, or makes a request succeed only at some silos. No
    // difference breaks a guarantee, and a rolling restart causes one, so silos only warn.
    private static IEnumerable<(string Name, string Value)> ListComparedOptions(SiloMode mode, bool isEnsemble)
    {
        var options = mode.Options;
        yield return Time(KnownOptions.SiloLease, options[KnownOptions.SiloLease]);
        yield return Time(KnownOptions.SyncLimit, SyncLimitOf(options));
        yield return Time(KnownOptions.TickTime, options[KnownOptions.TickTime]);
        yield return isEnsemble
            ? Time(KnownOptions.ElectionTimeout, options[KnownOptions.ElectionTimeout])
            : Flag(KnownOptions.ForwardWrites, mode.UsesLogGrain);
        yield return (KnownOptions.DigestAlgorithm.Name, $"{options.DigestAlgorithm}");
        yield return (KnownOptions.JuteMaxBuffer.Name, $"{options.JuteMaxBuffer}");
        foreach (var flag in (FlagOption[])[KnownOptions.EnforceQuota, KnownOptions.ExtendedTypesEnabled, KnownOptions.SkipAcl])
            yield return Flag(flag, options[flag]);

        static (string, string) Time(Option option, TimeSpan value) => (option.Name, $"{(long)value.TotalMilliseconds}");

        static (string, string) Flag(Option option, bool value) => (option.Name, value ? "true" : "false");
    }
}
