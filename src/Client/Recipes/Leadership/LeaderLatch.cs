using System.Text;
using Coordination.Client.Diagnostics;

namespace Coordination.Client.Recipes;

/// <summary>Takes part in the election of a single leader until it is disposed.</summary>
/// <remarks>Compatible with Curator's <c>LeaderLatch</c>: the candidates queue, and the first one leads. If the session ends, the
/// candidate loses the leadership and queues again in its next session.</remarks>
public sealed class LeaderLatch : IAsyncDisposable
{
    private const string Prefix = "latch-";

    private readonly ICoordinationClient _client;
    private readonly string _path;
    private readonly CancellationTokenSource _closing = new();
    private readonly Lock _gate = new();
    private TaskCompletionSource<Leadership> _leadership = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task? _running;

    /// <summary>Creates a candidate, without starting it.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the election; created as a container if it does not exist.</param>
    /// <param name="id">The candidate's id, for other clients to read.</param>
    public LeaderLatch(ICoordinationClient client, string path, string id = "")
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(id);
        _client = client;
        _path = ChrootPath.ToServer(string.Empty, path);
        Id = id;
    }

    /// <summary>The candidate's id.</summary>
    public string Id { get; }

    /// <summary>The delay before the next leader after the session of a leader has ended; see
    /// <see cref="DistributedLock.LockDelay"/>.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The delay is negative or longer than an hour.</exception>
    public TimeSpan LockDelay { get; init => field = LockDelayMarker.Check(value); }

    /// <summary>The leadership, if this candidate is guaranteed to have it now; otherwise null.</summary>
    public Leadership? Current
    {
        get
        {
            Task<Leadership> leading;
            lock (_gate)
                leading = _leadership.Task;
            return leading.IsCompletedSuccessfully && leading.Result.IsHeld ? leading.Result : null;
        }
    }

    /// <summary>Whether this candidate is guaranteed to be the leader now.</summary>
    public bool IsLeader => Current is not null;

    /// <summary>Starts the candidate. Only a permanent error ends it, such as a missing permission. The client logs that error,
    /// and <see cref="LeadAsync"/> throws it.</summary>
    public void Start()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_closing.IsCancellationRequested, this);
            _running ??= Task.Run(RunAsync);
        }
    }

    /// <summary>Starts the candidate if necessary, and waits until it leads.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled. The candidate continues.</exception>
    /// <exception cref="ObjectDisposedException">The candidate was disposed.</exception>
    public async Task<Leadership> LeadAsync(CancellationToken cancellationToken = default)
    {
        Start();
        while (true)
        {
            Task<Leadership> leadership;
            lock (_gate)
                leadership = _leadership.Task;
            var lead = await leadership.WaitAsync(cancellationToken).ConfigureAwait(false);
            if (lead.IsHeld)
                return lead;
            // The leadership was lost in the meantime.
            await Task.Delay(TimeSpan.FromMilliseconds(10), _client.TimeProvider, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Lists the ids of the candidates, starting with the leader.</summary>
    public static ValueTask<IReadOnlyList<string>> GetCandidatesAsync(
        ICoordinationClient client, string path, CancellationToken cancellationToken = default) =>
        new DistributedLock(client, path).GetContendersAsync(cancellationToken);

    /// <summary>Withdraws the candidate, and releases the leadership.</summary>
    public async ValueTask DisposeAsync()
    {
        Task? running;
        lock (_gate)
        {
            if (!_closing.IsCancellationRequested)
                _closing.Cancel();
            running = _running;
            _leadership.TrySetCanceled(_closing.Token);
        }
        if (running is not null)
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RunAsync()
    {
        BackgroundRequests.Begin();
        try
        {
            while (!_closing.IsCancellationRequested)
                await LeadOnceAsync().ConfigureAwait(false);
        }
        catch (Exception exception) when (!_closing.IsCancellationRequested)
        {
            if (exception is not ObjectDisposedException)
                RecipeLog.Of(_client).CandidateEnded(Id, _path, exception.Message);
            lock (_gate)
                _leadership.TrySetException(exception);
        }
    }

    private async Task LeadOnceAsync()
    {
        var options = new LockQueueOptions(_path, Prefix, LockQueue.Previous, Encoding.UTF8.GetBytes(Id), LockDelay);
        var node = await Attempts.PersistAsync(
            _client, () => LockQueue.AcquireAsync(_client, options, mayWait: true, _closing.Token), _closing.Token)
            .ConfigureAwait(false);
        var handle = new LockHandle(_client, node!);
        await using (handle.ConfigureAwait(false))
        {
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(_closing.Token, handle.LostToken);
            lock (_gate)
                _leadership.TrySetResult(new Leadership(handle, _closing.Token));
            await Task.Delay(Timeout.InfiniteTimeSpan, _client.TimeProvider, linked.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_gate)
            {
                if (!_closing.IsCancellationRequested)
                    _leadership = new TaskCompletionSource<Leadership>(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }
    }
}
