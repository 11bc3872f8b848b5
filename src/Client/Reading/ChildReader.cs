using System.Runtime.CompilerServices;
using Coordination.Client.Connecting;
using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Client.Reading;

/// <summary>Implements <see cref="ICoordinationClient.EnumerateChildrenAsync"/>: with the extension <c>getChildrenPage</c>, or else
/// with one read for each child.</summary>
internal sealed class ChildReader(CoordinationClient client, SessionManager sessions, RequestQueue requests, string chroot)
{
    private const int MaxConcurrentReads = 64;

    internal async IAsyncEnumerable<ZnodeChild> ReadAsync(
        string path, string after, int pageSize, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(pageSize, 1);
        if (!await sessions.HasAsync(Extension.ChildrenPages, cancellationToken).ConfigureAwait(false))
        {
            await foreach (var child in ReadOneByOneAsync(path, after, pageSize, cancellationToken).ConfigureAwait(false))
                yield return child;
            yield break;
        }
        long zxid = ChildrenPageRequest.Now;
        ChildrenPage page;
        do
        {
            page = await ReadPageAsync(path, after, pageSize, zxid, cancellationToken).ConfigureAwait(false);
            foreach (var child in page.Children)
                yield return child;
            zxid = page.Zxid;
            after = page.Children.Count > 0 ? page.Children[^1].Name : after;
        }
        while (!page.IsLast);
    }

    private async ValueTask<ChildrenPage> ReadPageAsync(
        string path, string after, int pageSize, long zxid, CancellationToken cancellationToken)
    {
        try
        {
            return await requests.SendAsync(new ChildrenPageRequest(chroot, path, after, pageSize, zxid), cancellationToken)
                .ConfigureAwait(false);
        }
        catch (CoordinationException exception)
            when (exception.Code == ErrorCode.HistoryLost && zxid != ChildrenPageRequest.Now)
        {
            return await requests.SendAsync(
                new ChildrenPageRequest(chroot, path, after, pageSize, ChildrenPageRequest.Now), cancellationToken)
                .ConfigureAwait(false);
        }
    }

    private async IAsyncEnumerable<ZnodeChild> ReadOneByOneAsync(
        string path, string after, int pageSize, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var children = await client.GetChildrenAsync(path, cancellationToken).ConfigureAwait(false);
        string prefix = path == "/" ? path : path + "/";
        var later = children.Names.Where(name => string.CompareOrdinal(name, after) > 0);
        foreach (string[] names in later.Order(StringComparer.Ordinal).Chunk(Math.Min(pageSize, MaxConcurrentReads)))
        {
            var reads = names.Select(name => ReadChildAsync(prefix, name, cancellationToken).AsTask()).ToArray();
            foreach (var child in await Task.WhenAll(reads).ConfigureAwait(false))
                yield return child;
        }
    }

    private async ValueTask<ZnodeChild> ReadChildAsync(string prefix, string name, CancellationToken cancellationToken)
    {
        try
        {
            var znode = await client.GetDataAsync(prefix + name, cancellationToken).ConfigureAwait(false);
            return new ZnodeChild(name, ZnodeChildState.SetSince, znode.Data, znode.Stat, -1);
        }
        catch (NoNodeException)
        {
            return new ZnodeChild(name, ZnodeChildState.DeletedSince, null, null, -1);
        }
        catch (AccessDeniedException)
        {
            return new ZnodeChild(name, ZnodeChildState.NotReadable, null, null, -1);
        }
    }
}
