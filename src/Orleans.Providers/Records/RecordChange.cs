using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Protocol;
using ErrorCode = Coordination.Protocol.ErrorCode;

namespace Coordination.Providers.Records;

/// <param name="IsApplied">Whether the change was applied.</param>
/// <param name="ETag">The znode's ETag after the change, or the one that prevented it; null if the znode does not exist.</param>
/// <param name="IsUncertain">Whether the change may have been applied all the same, before another one replaced it.</param>
internal readonly record struct ChangeResult(bool IsApplied, string? ETag, bool IsUncertain = false);

/// <summary>One conditional write or deletion of a znode, across all its attempts.</summary>
/// <remarks>
/// <para>ZooKeeper can only make a write depend on a version, and a znode that is deleted and created again repeats its versions.
/// So each deletion also raises the version of the parent. A change reads the parent's version, then compares the znode's ETag, and
/// commits on the condition of both versions. If the parent's version is the same, the znode is still the one that was
/// compared.</para>
/// <para>After a lost connection or session, the outcome of a commit is unknown. The next attempt syncs and reads the znode. The
/// data contains a random id, so equal data proves that this write was applied, and not an equal one of another activation.
/// Otherwise the commit is repeated only if the znode is as it was. If it has changed, the write may have been applied and then
/// replaced or deleted, and a repetition would undo that.</para>
/// </remarks>
internal sealed class RecordChange(
    ICoordinationClient client, SharedSync sync, CreateOptions creation, string path, byte[]? data, string? etag)
{
    /// <summary>Matches each znode, and also a missing one.</summary>
    public const string AnyETag = "\0any";

    private readonly string _parent = RecipeCreate.ParentOf(path);
    private bool _isRetry;
    private (string? ETag, int ParentVersion)? _beforeUnconfirmed;

    public async Task<ChangeResult> AttemptAsync(CancellationToken cancellationToken)
    {
        for (int conflicts = 0; ; conflicts++)
        {
            await Retry.DelayAsync(client, conflicts, cancellationToken).ConfigureAwait(false);
            if (await TryAsync(cancellationToken).ConfigureAwait(false) is { } result)
                return result;
        }
    }

    private static string? ETagOf(Stat? znode) => znode is null ? null : Record.ETagOf(znode.Value);

    /// <returns>Null if the znode or its parent has to be read again.</returns>
    private async Task<ChangeResult?> TryAsync(CancellationToken cancellationToken)
    {
        // The first attempt saves the sync. Its commit fails if the reads were outdated, but no other result may rest on them.
        bool isSynced = _isRetry;
        _isRetry = true;
        if (isSynced)
            await sync.WaitAsync(cancellationToken).ConfigureAwait(false);
        // A client's reads keep their order, so both are sent together.
        var stats = await Task.WhenAll(
            client.ExistsAsync(_parent, cancellationToken).AsTask(), client.ExistsAsync(path, cancellationToken).AsTask())
            .ConfigureAwait(false);
        var (parent, znode) = (stats[0], stats[1]);
        string? current = ETagOf(znode);
        int parentVersion = parent?.Version ?? 0;
        try
        {
            if (_beforeUnconfirmed is { } before)
            {
                if (await FindOwnAsync(znode is not null, cancellationToken).ConfigureAwait(false) is { } own)
                    return own;
                // A znode that is still missing may have been created and deleted, unless its parent has counted no deletion.
                if (current != before.ETag || (current is null && parentVersion != before.ParentVersion))
                    return new ChangeResult(IsApplied: false, current, IsUncertain: true);
            }
            if (etag != AnyETag && etag != current)
                return isSynced ? new ChangeResult(IsApplied: false, current) : null;
            if (data is null && znode is null)
                return isSynced ? new ChangeResult(IsApplied: true, null) : null;
            if (parent is null)
                await RecipeCreate.EnsurePathAsync(client, _parent, creation, cancellationToken).ConfigureAwait(false);
            if (parent is null && znode is not null)
                return null;
            return await CommitAsync(parentVersion, znode, cancellationToken).ConfigureAwait(false);
        }
        catch (CoordinationException exception)
            when (exception.Code is ErrorCode.BadVersion or ErrorCode.NoNode or ErrorCode.NodeExists)
        {
            return null;
        }
    }

    private async Task<ChangeResult?> FindOwnAsync(bool exists, CancellationToken cancellationToken)
    {
        if (data is null || !exists)
            return data is null && !exists ? new ChangeResult(IsApplied: true, null) : null;
        var znode = await client.GetDataAsync(path, cancellationToken).ConfigureAwait(false);
        return znode.Data.Span.SequenceEqual(data) ? new ChangeResult(IsApplied: true, Record.ETagOf(znode.Stat)) : null;
    }

    private async Task<ChangeResult> CommitAsync(int parentVersion, Stat? znode, CancellationToken cancellationToken)
    {
        try
        {
            if (znode is not { Version: var version })
            {
                var created = await RecipeCreate.CreateAsync(client, path, data, creation, cancellationToken).ConfigureAwait(false);
                return new ChangeResult(IsApplied: true, Record.ETagOf(created.Stat));
            }
            var transaction = data is null
                ? client.BeginTransaction().SetData(_parent, default, parentVersion).Delete(path, version)
                : client.BeginTransaction().Check(_parent, parentVersion).SetData(path, data, version);
            var results = await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
            return new ChangeResult(IsApplied: true, results[1] is SetDataResult set ? Record.ETagOf(set.Stat) : null);
        }
        catch (CoordinationException exception) when (Retry.MayBeApplied(exception))
        {
            _beforeUnconfirmed = (ETagOf(znode), parentVersion);
            throw;
        }
    }
}
