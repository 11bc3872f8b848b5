using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>A barrier at which a fixed number of members start together and finish together.</summary>
/// <remarks>Compatible with Curator's <c>DistributedDoubleBarrier</c>. If the session of a member ends, the member gets a
/// <see cref="SessionExpiredException"/>, and the others do not wait for it when they leave.</remarks>
public sealed class DoubleBarrier
{
    private const string Ready = "ready";

    private readonly ICoordinationClient _client;
    private readonly string _path;
    private readonly int _count;
    private string _name = string.Empty;
    private ClientSession? _session;

    /// <summary>Creates a member without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the barrier; created if it does not exist.</param>
    /// <param name="count">The number of members, at least 1. It must be the same for all.</param>
    /// <exception cref="ArgumentOutOfRangeException">The number is less than 1.</exception>
    public DoubleBarrier(ICoordinationClient client, string path, int count)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        _client = client;
        _path = ChrootPath.ToServer(string.Empty, path);
        _count = count;
    }

    private string OwnPath => $"{_path}/{_name}";

    private string ReadyPath => $"{_path}/{Ready}";

    /// <summary>Enters the barrier, and waits until all members have entered. If the wait is cancelled, the member
    /// leaves.</summary>
    /// <exception cref="SessionExpiredException">The session has ended.</exception>
    public async Task EnterAsync(CancellationToken cancellationToken = default)
    {
        _session = await _client.ConnectedAsync(cancellationToken).ConfigureAwait(false);
        // The release of an earlier entry may still be running, and must not delete this one.
        _name = Guid.NewGuid().ToString("d");
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _session.Ended);
        bool isIn = false;
        try
        {
            await WaitUntilReadyAsync(_session, linked.Token).ConfigureAwait(false);
            isIn = true;
        }
        catch (OperationCanceledException) when (_session.Ended.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new SessionExpiredException("enter", _path);
        }
        finally
        {
            if (!isIn)
                EphemeralNode.Abandon(EphemeralNode.ReleaseAsync(_client, OwnPath, _session));
        }
    }

    /// <summary>Waits until all members are ready to leave, and leaves the barrier.</summary>
    public async Task LeaveAsync(CancellationToken cancellationToken = default)
    {
        if (_session is null)
            throw new InvalidOperationException("the barrier was not entered");
        try
        {
            await WaitForOthersAsync(_session, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            // The member also leaves if the wait is cancelled.
            await EphemeralNode.ReleaseAsync(_client, OwnPath, _session).ConfigureAwait(false);
        }
        var delete = IdempotentWrite.DeletionOf(_client, ReadyPath);
        await Attempts.RunAsync(_client, () => delete(cancellationToken), cancellationToken).ConfigureAwait(false);
    }

    private async Task WaitUntilReadyAsync(ClientSession session, CancellationToken cancellationToken)
    {
        while (true)
        {
            var ready = new OneShotWatch();
            try
            {
                var entering = Attempts.RunAsync(_client, () => TryPassAsync(session, ready, cancellationToken), cancellationToken);
                if (await entering.ConfigureAwait(false)
                    || await ready.WaitAsync(_client, ReadyPath, cancellationToken).ConfigureAwait(false)
                        == WatchEventType.NodeCreated)
                {
                    return;
                }
            }
            finally
            {
                _client.Forget(ReadyPath, ready.Notify);
            }
        }
    }

    /// <returns>Whether all members have entered.</returns>
    private async Task<bool> TryPassAsync(ClientSession session, OneShotWatch ready, CancellationToken cancellationToken)
    {
        await RecipeCreate.EnsurePathAsync(_client, _path, CreateOptions.Container, cancellationToken).ConfigureAwait(false);
        bool isReady = await _client.ExistsAsync(ReadyPath, ready.Notify, cancellationToken).ConfigureAwait(false) is not null;
        await IdempotentWrite.CreateAsync(_client, OwnPath, session, cancellationToken).ConfigureAwait(false);
        if (isReady)
            return true;
        if ((await MembersAsync(cancellationToken).ConfigureAwait(false)).Count < _count)
            return false;
        await RecipeCreate.EnsureAsync(_client, ReadyPath, CreateOptions.Persistent, cancellationToken).ConfigureAwait(false);
        return true;
    }

    private async Task WaitForOthersAsync(ClientSession session, CancellationToken cancellationToken)
    {
        bool hasLeft = false;
        while (true)
        {
            var members = await MembersAsync(cancellationToken).ConfigureAwait(false);
            int index = members.IndexOf(_name);
            if (members.Count == 0 || (members.Count == 1 && index == 0))
                return;
            // The first member waits for the last one. All others delete their znode and wait for the first, so each is woken once.
            if (index != 0 && !hasLeft)
            {
                await EphemeralNode.ReleaseAsync(_client, OwnPath, session).ConfigureAwait(false);
                hasLeft = true;
            }
            string awaited = index == 0 ? members[^1] : members[0];
            await ZnodeWait.UntilDeletedAsync(_client, $"{_path}/{awaited}", cancellationToken).ConfigureAwait(false);
        }
    }

    private async ValueTask<List<string>> MembersAsync(CancellationToken cancellationToken)
    {
        var names = await Attempts.RunAsync(
            _client, () => OptionalRead.ChildrenAsync(_client, _path, cancellationToken).AsTask(), cancellationToken)
            .ConfigureAwait(false);
        return [.. names.Where(static name => name != Ready).Order(StringComparer.Ordinal)];
    }
}
