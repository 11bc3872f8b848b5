using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Coordination.Client.Diagnostics;

namespace Coordination.Client.Recipes;

/// <summary>Spreads a fixed number of partitions over the live members of a group, by weight and with as few moves as
/// possible.</summary>
/// <remarks>While the session of an owner lives, its callback returns before another member starts the partition. An owner that has
/// lost its session, because it was suspended for example, can still be running: check the
/// <see cref="OwnedPartition.FencingToken"/>.
/// <para>The znodes contain JSON, to which later versions may add properties. PATH has the assignment: type, members, and for each
/// partition the indexes of its owner and standbys. The ephemeral PATH/members/_c_GUID-member-NUMBER has name, weight, partitions
/// and hanging. PATH/owners/INDEX is the lock of a partition. If a callback still runs 5 s after a lost session, the member joins
/// again, and up to 100 such partitions go to other members. If a new member's share is below ten, chance decides about its
/// rounding, so that many small groups spread over all members.</para></remarks>
public sealed class PartitionGroup
{
    // The assignment is one znode.
    private const int MaxCount = 10_000;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the group; created if it does not exist. It must have no other use.</param>
    /// <param name="count">The number of partitions, from 1 to 10,000. It must be the same in all running members.</param>
    /// <param name="options">The options of this member; null for the defaults.</param>
    public PartitionGroup(ICoordinationClient client, string path, int count, PartitionGroupOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        Client = client;
        Path = SchedulingRules.CheckPath(path);
        Count = SchedulingRules.CheckRange(count, 1, MaxCount, nameof(count));
        Options = options ?? new PartitionGroupOptions();
        Log = new SchedulingLog(Options.Logger ?? RecipeLog.Of(client).Logger);
    }

    /// <summary>The znode of the group.</summary>
    public string Path { get; }

    /// <summary>The number of partitions.</summary>
    public int Count { get; }

    internal ICoordinationClient Client { get; }

    internal PartitionGroupOptions Options { get; }

    internal SchedulingLog Log { get; }

    /// <summary>Is a member until it is cancelled, across lost connections and ended sessions.</summary>
    /// <param name="own">Called for each partition that this member gets. Its token is cancelled when the partition moves or is
    /// lost, and by <paramref name="cancellationToken"/>. If it returns earlier, the member keeps the partition. If it throws, it
    /// is called again with a new fencing token, after up to 2 seconds.</param>
    /// <param name="cancellationToken">Leaves the group. The call waits for the callbacks, and up to 5 seconds for the
    /// servers.</param>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    /// <exception cref="InvalidOperationException">The oldest member has another number of partitions.</exception>
    /// <exception cref="AccessDeniedException">The client must not use the group's znode.</exception>
    /// <exception cref="InvalidDataException">The znode has data that is not an assignment.</exception>
    /// <exception cref="ObjectDisposedException">The client was disposed.</exception>
    public Task RunAsync(Func<OwnedPartition, CancellationToken, Task> own, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(own);
        return RunAsync(new PartitionWork(AsCallback(own), null), cancellationToken);
    }

    /// <inheritdoc cref="RunAsync(Func{OwnedPartition, CancellationToken, Task}, CancellationToken)"/>
    /// <param name="own">Called for each partition that this member gets, as in the other overload.</param>
    /// <param name="standby">Called for each partition of which this member is one of the
    /// <see cref="PartitionGroupOptions.Standbys"/>. Its token is cancelled when that ends. At a promotion, that is after the
    /// previous owner has stopped; <paramref name="own"/> is called when it has returned. If it throws, it is called again.</param>
    /// <param name="cancellationToken">Leaves the group.</param>
    public Task RunAsync(
        Func<OwnedPartition, CancellationToken, Task> own, Func<StandbyPartition, CancellationToken, Task> standby,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(own);
        ArgumentNullException.ThrowIfNull(standby);
        return RunAsync(new PartitionWork(AsCallback(own), AsCallback(standby)), cancellationToken);
    }

    /// <summary>Returns the partition of a key, which is the same in all processes and versions: the first four bytes of the
    /// SHA-256 of its UTF-8, as an unsigned big-endian number, modulo <see cref="Count"/>.</summary>
    public int GetPartition(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(key), hash);
        return (int)(BinaryPrimitives.ReadUInt32BigEndian(hash) % Count);
    }

    /// <summary>Reads the <see cref="PartitionGroupOptions.InstanceName"/> of a partition's owner. The caller need not be a
    /// member.</summary>
    /// <returns>Null if the partition has no owner.</returns>
    /// <exception cref="ArgumentOutOfRangeException">There is no such partition.</exception>
    public async ValueTask<string?> GetOwnerAsync(int index, CancellationToken cancellationToken = default)
    {
        SchedulingRules.CheckRange(index, 0, Count - 1, nameof(index));
        return await LockOf(index).GetContendersAsync(cancellationToken).ConfigureAwait(false) is [var owner, ..] ? owner : null;
    }

    internal DistributedLock LockOf(int index) =>
        new(Client, PartitionAssignment.LockPath(Path, index), Options.InstanceName) { LockDelay = Options.TakeoverDelay };

    internal PartitionAssignment Parse(Znode znode) =>
        znode.Data.IsEmpty ? PartitionAssignment.Empty : PartitionAssignment.TryParse(znode.Data.Span)
            ?? throw new InvalidDataException(
                $"the znode {Path} has data that is not an assignment of partitions; use another path");

    /// <summary>Waits for the deletion of an ephemeral znode, which continues in the background if no server responds.</summary>
    internal async Task ReleaseAsync(Task deleting) => await deleting.WaitAsync(SchedulingRules.MaxStopTime, Client.TimeProvider)
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private static Func<T, CancellationToken, Task> AsCallback<T>(Func<T, CancellationToken, Task> work) =>
        (partition, token) => BackgroundRequests.RunCallbackAsync(() => work(partition, token));

    private async Task RunAsync(PartitionWork work, CancellationToken cancellationToken)
    {
        BackgroundRequests.Begin();
        // The workers outlast a membership, so that two callbacks of one partition never run in this member at the same time.
        var workers = new PartitionWorkers(this, work);
        try
        {
            await JoinAsync(workers, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            await workers.Idle.ConfigureAwait(false);
        }
    }

    private async Task JoinAsync(PartitionWorkers workers, CancellationToken cancellationToken)
    {
        for (int failures = 0; ; failures++)
        {
            await Retry.DelayAsync(Client, failures, cancellationToken).ConfigureAwait(false);
            await workers.WaitForCallbacksAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                // The first member or lock would create these as containers, which disappear with their last child.
                await RecipeCreate.EnsurePathAsync(Client, Path, CreateOptions.Persistent, cancellationToken).ConfigureAwait(false);
                Parse(await Client.GetDataAsync(Path, cancellationToken).ConfigureAwait(false));
                string owners = PartitionAssignment.OwnersPath(Path);
                await RecipeCreate.EnsurePathAsync(Client, owners, CreateOptions.Persistent, cancellationToken)
                    .ConfigureAwait(false);
                byte[] data = JsonSerializer.SerializeToUtf8Bytes(
                    new MemberData(Options.InstanceName, Options.Weight, Count) { Hanging = workers.FindRunning() },
                    SchedulingJson.Default.MemberData);
                var node = await ContenderNode.EnterAsync(
                    Client, PartitionAssignment.MembersPath(Path), "member-", data, cancellationToken).ConfigureAwait(false);
                await new PartitionMember(this, node, workers).RunAsync(cancellationToken).ConfigureAwait(false);
                failures = 0;
            }
            catch (CoordinationException exception) when (SchedulingRules.MayRetry(exception))
            {
                Log.Retrying(Path, exception);
            }
        }
    }
}
