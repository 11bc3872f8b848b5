using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using Coordination.Client.Recipes;
using Quartz;

namespace Coordination.Client;

/// <summary>Gives the triggers that fire once at the start of each instance, as with <c>StartNow</c>, the same time.</summary>
/// <remarks>The instances act as one scheduler, which runs from the start of the first until the stop of the last. The znode of a
/// trigger has the time of the first instance, and an ephemeral child for each instance that still runs.</remarks>
internal sealed class StartupFirings(ICoordinationClient client, string root)
{
    // Many applications start their scheduler, and schedule their jobs directly afterwards.
    private static readonly TimeSpan _startupTime = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<TriggerKey, bool> _fired = new();
    private readonly List<PersistentNode> _members = [];
    private long _startedTicks;
    private bool _hasLeft;

    internal void Started() => Interlocked.CompareExchange(ref _startedTicks, DateTimeOffset.UtcNow.UtcTicks, 0);

    /// <summary>Whether a firing is the first of such a trigger. Any later one is a new request of the application.</summary>
    internal bool TryAdd(ITrigger trigger)
    {
        long started = Volatile.Read(ref _startedTicks);
        var latest = (started == 0 ? DateTimeOffset.UtcNow : new DateTimeOffset(started, TimeSpan.Zero)) + _startupTime;
        return TriggerSchedules.FiresOnce(trigger) && !TriggerJobs.IsGenerated(trigger.Key) && trigger.StartTimeUtc <= latest
            && trigger.StartTimeUtc >= ProcessStart() && _fired.TryAdd(trigger.Key, true);
    }

    /// <summary>Joins the instances that have a trigger.</summary>
    /// <returns>The time at which the trigger has fired in the first of them.</returns>
    internal async Task<DateTimeOffset> JoinAsync(string name, DateTimeOffset fired, CancellationToken cancellationToken)
    {
        string path = $"{root}/started/{name}";
        string member = $"{path}/{Guid.NewGuid():n}";
        for (int conflicts = 0; ; conflicts++)
        {
            await Retry.DelayAsync(client, conflicts, cancellationToken).ConfigureAwait(false);
            try
            {
                var first = await Attempts.PersistAsync(
                    client, () => TryJoinAsync(path, member, fired, cancellationToken), cancellationToken).ConfigureAwait(false);
                await KeepAsync(new PersistentNode(client, member, default), cancellationToken).ConfigureAwait(false);
                return first;
            }
            catch (CoordinationException exception) when (Retry.IsConflict(exception) && conflicts < Retry.MaxContradictions)
            {
                // Another instance was faster, or the server has deleted the empty container.
            }
        }
    }

    internal Task LeaveAsync()
    {
        lock (_members)
        {
            _hasLeft = true;
            return Task.WhenAll(_members.Select(static member => member.DisposeAsync().AsTask()));
        }
    }

    // The system derives it from its uptime, so it is not exact.
    private static DateTimeOffset ProcessStart()
    {
        using var process = Process.GetCurrentProcess();
        return process.StartTime.ToUniversalTime() - _startupTime;
    }

    private async Task<DateTimeOffset> TryJoinAsync(
        string path, string member, DateTimeOffset fired, CancellationToken cancellationToken)
    {
        await RecipeCreate.EnsurePathAsync(client, path, CreateOptions.Container, cancellationToken).ConfigureAwait(false);
        await client.SyncAsync(path, cancellationToken).ConfigureAwait(false);
        var znode = await client.GetDataAsync(path, cancellationToken).ConfigureAwait(false);
        var transaction = client.BeginTransaction();
        if (znode.Stat.NumChildren > 0
            && DateTimeOffset.TryParseExact(znode.Text, "O", CultureInfo.InvariantCulture, DateTimeStyles.None, out var first))
        {
            transaction.Check(path, znode.Version);
        }
        else
        {
            first = fired;
            transaction.SetData(path, Encoding.UTF8.GetBytes(fired.ToString("O", CultureInfo.InvariantCulture)), znode.Version);
        }
        // An earlier attempt without a response may have created the child.
        if (await client.ExistsAsync(member, cancellationToken).ConfigureAwait(false) is null)
            transaction.Create(member, options: CreateOptions.Ephemeral);
        await RecipeCreate.CommitAsync(transaction, cancellationToken).ConfigureAwait(false);
        return first;
    }

    // The node creates the child again in each later session.
    private async Task KeepAsync(PersistentNode member, CancellationToken cancellationToken)
    {
        await member.CreatedAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_members)
        {
            _members.Add(member);
            if (!_hasLeft)
                return;
        }
        await member.DisposeAsync().ConfigureAwait(false);
    }
}
