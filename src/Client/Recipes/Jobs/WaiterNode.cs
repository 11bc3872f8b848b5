namespace Coordination.Client.Recipes;

/// <summary>The ephemeral znode with which an instance shows that it waits for a due tick of its job.</summary>
/// <remarks>Servers that restart give each session its full timeout. After a power failure, the znodes of dead instances thus exist
/// for a while. So an instance sets its znode from time to time, and an old one does not count.</remarks>
internal sealed class WaiterNode(ICoordinationClient client, string job)
{
    private const string Prefix = "waiter-";

    private static readonly TimeSpan _renewal = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan _handOverTime = TimeSpan.FromMinutes(1);

    private (string Path, ClientSession Session)? _node;
    private CancellationTokenSource? _renewing;
    private long _renewedAt;

    internal static TimeSpan MaxAge { get; } = TimeSpan.FromMinutes(5);

    /// <summary>Whether this instance has waited without a long interruption. The end of a session alone is none.</summary>
    internal bool IsCurrent => Now - Volatile.Read(ref _renewedAt) <= MaxAge.TotalMilliseconds;

    // A monotonic clock can stand still while the machine is suspended.
    private long Now => client.TimeProvider.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Whether any instance waits for a tick of a job.</summary>
    internal static async Task<bool> AnyAsync(
        ICoordinationClient client, string job, TimeSpan maxAge, CancellationToken cancellationToken)
    {
        var children = await OptionalRead.ChildrenAsync(client, job, cancellationToken).ConfigureAwait(false);
        var stats = await Task.WhenAll(children.Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal))
            .Select(name => client.ExistsAsync($"{job}/{name}", cancellationToken).AsTask())).ConfigureAwait(false);
        if (stats.Max(static stat => stat?.Mtime) is not { } renewed)
            return false;
        var now = await ServerClock.ReadAsync(client, job, cancellationToken).ConfigureAwait(false);
        return now.ToUnixTimeMilliseconds() - renewed <= maxAge.TotalMilliseconds;
    }

    /// <summary>Creates the znode, unless the session has it.</summary>
    internal async Task HoldAsync(ClientSession session, CancellationToken cancellationToken)
    {
        if (_node?.Session == session && _renewing is not null && IsCurrent)
            return;
        Delete(TimeSpan.Zero);
        string path = $"{job}/{Prefix}{Guid.NewGuid():n}";
        // If the outcome is unknown, the next call deletes the znode.
        _node = (path, session);
        var transaction = client.BeginTransaction().In(session).Create(path, options: CreateOptions.Ephemeral);
        await RecipeCreate.CommitAsync(transaction, cancellationToken).ConfigureAwait(false);
        Volatile.Write(ref _renewedAt, Now);
        _renewing = new CancellationTokenSource();
        EphemeralNode.Abandon(RenewAsync(path, _renewing.Token));
    }

    internal void Release()
    {
        Delete(TimeSpan.Zero);
        Volatile.Write(ref _renewedAt, 0);
    }

    /// <summary>Leaves the znode for a while, for the instance that replaces this one in the same process.</summary>
    internal void HandOver() => Delete(_handOverTime);

    private void Delete(TimeSpan delay)
    {
        _renewing?.Cancel();
        _renewing?.Dispose();
        _renewing = null;
        if (_node is var (path, session))
            EphemeralNode.Abandon(DeleteAsync(path, session, delay));
        _node = null;
    }

    private async Task DeleteAsync(string path, ClientSession session, TimeSpan delay)
    {
        await Task.Delay(delay, client.TimeProvider, session.Ended).ConfigureAwait(false);
        await EphemeralNode.ReleaseAsync(client, path, session).ConfigureAwait(false);
    }

    // It ends with an error if the znode is gone. The claimer then has an event, too, and creates another one.
    private async Task RenewAsync(string path, CancellationToken released)
    {
        while (true)
        {
            await Task.Delay(_renewal, client.TimeProvider, released).ConfigureAwait(false);
            await Attempts.PersistAsync(client, RenewOnceAsync, released).ConfigureAwait(false);
            released.ThrowIfCancellationRequested();
            Volatile.Write(ref _renewedAt, Now);
        }

        Task RenewOnceAsync() => client.SetDataAsync(path, default(ReadOnlyMemory<byte>), cancellationToken: released).AsTask();
    }
}
