using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Server;
using Coordination.Server.Sessions;
using Coordination.Storage;

namespace Coordination.Hosting;

/// <summary>The state of a silo incarnation, which exists before its services.</summary>
internal sealed record LoadedState(IDataStore Store, Replica Replica, SessionTracker Tracker, ServingPermission Permission)
{
    /// <exception cref="OptionException">The log has a format level that the options forbid.</exception>
    public static async Task<LoadedState> LoadAsync(IDataStore store, SiloMode mode, CancellationToken cancellationToken)
    {
        var (identity, tick) = (Guid.NewGuid(), mode.Options[KnownOptions.TickTime]);
        var permission = new ServingPermission(tick, TimeProvider.System);
        var tracker = new SessionTracker(identity, tick, permission) { Handover = new(mode.SyncLimit ?? TimeSpan.Zero) };
        long began = permission.Now;
        var log = new ReadAheadLog(store.Log);
        var replica = await ReplicaLoader.LoadAsync(identity, log, store.Checkpoint, tracker, cancellationToken);
        SiloStore.ExpectFormatLevel(mode.Options, replica.State.FormatLevel);
        // The replica contains at least what the log contained when the load started.
        if (mode.SyncLimit is { } limit)
            permission.SetFreshUntil(began + (long)limit.TotalMilliseconds);
        return new LoadedState(store, replica, tracker, permission);
    }
}
