using System.Text;
using Coordination.Client.Following;

namespace Coordination.Client.Hosting;

/// <summary>Follows the settings with the change stream of a silo, and publishes only states that have existed.</summary>
/// <remarks>The stream starts before the tree is read. The reads can show any part of the transactions that run meanwhile, but each
/// change has the whole value. So the tree is exact again once the stream has passed the zxid of the last read.</remarks>
internal sealed class StreamedSettings(CoordinationClient client, SettingsTree tree)
{
    private const long MaxBufferedBytes = 8 << 20;

    private static readonly TimeSpan s_catchUpPeriod = TimeSpan.FromMilliseconds(50);

    // The last complete read shows all changes up to From, and none after Until. Null before the first.
    private (long From, long Until)? _read;
    // The session in which the last read began.
    private ClientSession? _readSession;
    // The stream has reported all changes up to this zxid.
    private long _through = ICoordinationClient.FromNow;

    private bool IsBehind => _through < _read?.Until;

    internal async Task FollowAsync(CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var batches = client.Changes.ReadBatchesAsync(tree.Root, _through, ChangeScope.Tree, MaxBufferedBytes, stop.Token)
            .GetAsyncEnumerator(stop.Token);
        await using var disposal = batches.ConfigureAwait(false);
        // The stream ends only with an exception.
        Task next = batches.MoveNextAsync().AsTask();
        try
        {
            while (true)
            {
                await next.WaitAsync(IsBehind ? s_catchUpPeriod : SettingsTree.CheckPeriod, client.TimeProvider, cancellationToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellationToken.ThrowIfCancellationRequested();
                if (next.IsCompleted)
                {
                    await next.ConfigureAwait(false);
                    await TakeAsync(batches.Current, cancellationToken).ConfigureAwait(false);
                    next = batches.MoveNextAsync().AsTask();
                }
                if (_read is not null)
                    await CheckAndPublishAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            // An enumerator cannot be disposed while it moves.
            await stop.CancelAsync().ConfigureAwait(false);
            await next.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task TakeAsync(ChangeBatch batch, CancellationToken cancellationToken)
    {
        if (NeedsRead(batch))
            await ReadAllAsync(cancellationToken).ConfigureAwait(false);
        else if (batch.Zxid > _read?.From)
            await ApplyAsync(batch.Changes, cancellationToken).ConfigureAwait(false);
        _through = batch.Zxid;
    }

    private async Task CheckAndPublishAsync(CancellationToken cancellationToken)
    {
        if (client.State == SessionState.Connected && await tree.HaveAclsChangedAsync(cancellationToken).ConfigureAwait(false))
            await ReadAllAsync(cancellationToken).ConfigureAwait(false);
        // A stream without changes reports its progress only with a ping, and a busy client sends none by itself.
        if (IsBehind)
            client.Changes.RequestProgress();
        else
            tree.Publish();
    }

    // A restored server can have lower zxids, so a lost history counts whatever its zxid is. A new ACL can reveal a znode whose
    // changes the stream has left out.
    private bool NeedsRead(ChangeBatch batch) =>
        _read is not { } read || HasCaughtUpInNewSession(batch) || batch.Changes.Any(change => NeedsRead(change, read.From));

    // A new session may have other data even if the stream reports no loss: a read can have seen more than the stream, and a server
    // on a copy of its files issues the lost zxids again. The read follows the replay, which publishes each missed transaction.
    private bool HasCaughtUpInNewSession(ChangeBatch batch) => batch.Changes.Count == 0 && client.Session != _readSession;

    private static bool NeedsRead(ZnodeChange change, long readFrom) => change.Kind switch
    {
        ZnodeChangeKind.HistoryLost => true,
        _ when change.Zxid <= readFrom => false,
        ZnodeChangeKind.AclSet => true,
        ZnodeChangeKind.Deleted => false,
        _ => !change.IsDataKnown,
    };

    private async Task ReadAllAsync(CancellationToken cancellationToken)
    {
        var (session, from) = (client.Session, client.LastZxidSeen);
        await tree.ReadAllAsync(cancellationToken).ConfigureAwait(false);
        _readSession = session;
        long until = client.LastZxidSeen;
        // Until the first response in a new session, the client has the zxid of the old one, which can be higher.
        _read = (from <= until ? from : 0, until);
    }

    private async Task ApplyAsync(List<ZnodeChange> changes, CancellationToken cancellationToken)
    {
        var deleted = changes.Where(static change => change.Kind == ZnodeChangeKind.Deleted).Select(static change => change.Path);
        var replaced = await tree.FindReplacedAsync(deleted, cancellationToken).ConfigureAwait(false);
        foreach (var change in changes.Where(change => change.Kind != ZnodeChangeKind.AclSet && !replaced.Contains(change.Path)))
            tree.Set(change.Path, change.Data is { } data ? Encoding.UTF8.GetString(data.Span) : null);
        await tree.FindHiddenOptionsAsync(changes.Select(static change => change.Path), cancellationToken).ConfigureAwait(false);
    }
}
