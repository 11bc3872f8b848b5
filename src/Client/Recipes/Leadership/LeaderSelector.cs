using Coordination.Client.Diagnostics;
using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Leads while a task runs, and then passes the leadership to the next candidate.</summary>
/// <remarks>Compatible with Curator's <c>LeaderSelector</c>, which is based on a fair lock.</remarks>
public sealed class LeaderSelector
{
    private readonly ICoordinationClient _client;
    private readonly string _path;
    private readonly string _id;

    /// <summary>Creates a candidate without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the election; created as a container if it does not exist.</param>
    /// <param name="id">The candidate's id, for other clients to read.</param>
    public LeaderSelector(ICoordinationClient client, string path, string id = "")
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(id);
        _client = client;
        _path = ChrootPath.ToServer(string.Empty, path);
        _id = id;
    }

    /// <summary>The delay before the next leader after the session of a leader has ended; see
    /// <see cref="DistributedLock.LockDelay"/>.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The delay is negative or longer than an hour.</exception>
    public TimeSpan LockDelay { get; init => field = LockDelayMarker.Check(value); }

    private DistributedLock Lock => new(_client, _path, _id) { LockDelay = LockDelay };

    /// <summary>Waits for the leadership, runs a task, and releases the leadership.</summary>
    /// <param name="work">The task. Its token is cancelled when the leadership is lost, or by
    /// <paramref name="cancellationToken"/>.</param>
    /// <param name="cancellationToken">Cancels the wait and the task.</param>
    /// <exception cref="OperationCanceledException">The wait or the task was cancelled.</exception>
    public async Task LeadAsync(Func<Leadership, CancellationToken, Task> work, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        BackgroundRequests.Begin();
        var handle = await Attempts.PersistAsync(_client, () => Lock.AcquireAsync(cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        await using (handle.ConfigureAwait(false))
        {
            var lead = new Leadership(handle, CancellationToken.None);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(lead.LostToken, cancellationToken);
            await BackgroundRequests.RunCallbackAsync(() => work(lead, linked.Token)).ConfigureAwait(false);
        }
    }

    /// <summary>Runs a task each time that this candidate leads, until it is cancelled.</summary>
    /// <param name="work">The task, for one period of leadership.</param>
    /// <param name="cancellationToken">Cancels the wait and the task.</param>
    /// <remarks>If the task throws after it has lost the leadership, is cancelled, or fails with a transient error of a request,
    /// the candidate logs that and continues. If the client connects through Orleans, that includes the <c>OrleansException</c>
    /// and the <see cref="TimeoutException"/> of direct calls. Any other exception ends the call.</remarks>
    public async Task LeadRepeatedlyAsync(
        Func<Leadership, CancellationToken, Task> work, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(work);
        int failures = 0;
        while (true)
        {
            await Retry.DelayAsync(_client, failures, cancellationToken).ConfigureAwait(false);
            await LeadAsync(WorkAsync, cancellationToken).ConfigureAwait(false);
        }

        // This runs before the release, after which a loss could no longer be recognized.
        async Task WorkAsync(Leadership lead, CancellationToken token)
        {
            try
            {
                await work(lead, token).ConfigureAwait(false);
                failures = 0;
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested || !lead.IsHeld)
            {
                failures++;
            }
            catch (Exception failure) when (MayLeadAgain(lead, failure))
            {
                RecipeLog.Of(_client).LeaderFailed(_id, _path, failure);
                failures++;
            }
        }
    }

    /// <summary>Lists the ids of the candidates, starting with the leader.</summary>
    public ValueTask<IReadOnlyList<string>> GetCandidatesAsync(CancellationToken cancellationToken = default) =>
        Lock.GetContendersAsync(cancellationToken);

    // Work that has lost its leadership throws exceptions of many types. A request can also show the loss before the client knows
    // of it. The path of a direct call of a grain includes the client's root.
    private bool MayLeadAgain(Leadership lead, Exception failure) => !lead.IsHeld || failure switch
    {
        ICoordinationError { Code: ErrorCode.NoNode, Path: { } path } => path.EndsWith(lead.Path, StringComparison.Ordinal),
        ICoordinationError error => Retry.IsTransient(error),
        OperationCanceledException => true,
        _ => _client is CoordinationClient { Transport: IClusterTransport transport } && transport.IsTransient(failure),
    };
}
