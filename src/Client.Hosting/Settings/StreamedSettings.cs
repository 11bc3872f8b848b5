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

    internal async Task FollowAsync(CancellationToken cancellationToken)
    {
        // A stream without changes reports its progress only with a ping, and a busy client sends none by itself.
        var period = SettingsTree.CheckPeriod;
        using var pings = client.TimeProvider.CreateTimer(_ => client.Changes.RequestProgress(), null, period, period);
        var batches = client.Changes.ReadBatchesAsync(
            tree.Root, ICoordinationClient.FromNow, ChangeScope.Tree, MaxBufferedBytes, cancellationToken);
        await foreach (var batch in batches.ConfigureAwait(false))
        {
            if (NeedsRead(batch) || await tree.HaveAclsChangedAsync(cancellationToken).ConfigureAwait(false))
                await ReadAllAsync(cancellationToken).ConfigureAwait(false);
            else if (batch.Zxid > _read?.From)
                await ApplyAsync(batch.Changes, cancellationToken).ConfigureAwait(false);
            bool isExact = batch.Zxid >= _read?.Until;
            if (isExact)
                tree.Publish();
            period = isExact ? SettingsTree.CheckPeriod : s_catchUpPeriod;
            pings.Change(period, period);
        }
    }

    // A restored server can have lower zxids, so a lost history counts whatever its zxid is. A new ACL can reveal a znode whose
    // changes the stream has left out.
    private bool NeedsRead(ChangeBatch batch) => _read is not { } read || batch.Changes.Any(change => change.Kind switch
    {
        ZnodeChangeKind.HistoryLost => true,
        _ when change.Zxid <= read.From => false,
        ZnodeChangeKind.AclSet => true,
        ZnodeChangeKind.Deleted => false,
        _ => !change.IsDataKnown,
    });

    private async Task ReadAllAsync(CancellationToken cancellationToken)
    {
        long from = client.LastZxidSeen;
        await tree.ReadAllAsync(cancellationToken).ConfigureAwait(false);
        _read = (from, client.LastZxidSeen);
        client.Changes.RequestProgress();
    }

    private async Task ApplyAsync(List<ZnodeChange> changes, CancellationToken cancellationToken)
    {
        var deleted = changes.Where(static change => change.Kind == ZnodeChangeKind.Deleted).Select(static change => change.Path);
        var replaced = await tree.FindReplacedAsync(deleted, cancellationToken).ConfigureAwait(false);
        foreach (var change in changes.Where(change => change.Kind != ZnodeChangeKind.AclSet && !replaced.Contains(change.Path)))
            tree.Set(change.Path, change.Data is { } data ? Encoding.UTF8.GetString(data.Span) : null);
    }
}
