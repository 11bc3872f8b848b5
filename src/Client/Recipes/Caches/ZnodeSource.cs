using Coordination.Client.Requests;
using Coordination.Client.Watching;
using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Follows one znode of a silo with a read that sets a one-shot watch.</summary>
/// <remarks>A persistent watch would also report the znode's children, and a stream costs the silo much more memory.</remarks>
internal sealed class ZnodeSource(CoordinationClient client, string path, CacheState state) : IDisposable
{
    private readonly Action<WatchEvent> _watcher = _ => state.Wake();

    internal async Task FollowAsync(CancellationToken cancellationToken)
    {
        using var check = new CacheCheck(client);
        while (true)
        {
            state.BeginRound();
            var (error, znode, zxid) = await ReadAsync(cancellationToken).ConfigureAwait(false);
            var tree = new SnapshotBuilder(path, CacheSnapshot.Empty);
            if (error != ErrorCode.NoNode)
                tree.Put(path, znode);
            state.Publish(tree, zxid);
            check.OnRead(state.Snapshot);
            state.EndRound();
            await check.WaitAsync(state.Woken, cancellationToken).ConfigureAwait(false);
        }
    }

    public void Dispose() => client.Forget(path, _watcher);

    private async Task<Response> ReadAsync(CancellationToken cancellationToken)
    {
        for (int attempt = 1; ; attempt++)
        {
            var read = await SendAsync(OperationCode.GetData, cancellationToken).ConfigureAwait(false);
            if (read.Error != ErrorCode.NoNode)
                return read;
            // Only exists watches a missing znode. If it finds one, that was created meanwhile.
            var existence = await SendAsync(OperationCode.Exists, cancellationToken).ConfigureAwait(false);
            if (existence.Error == ErrorCode.NoNode)
                return existence;
            await Retry.DelayAsync(client, attempt, cancellationToken).ConfigureAwait(false);
        }
    }

    private ValueTask<Response> SendAsync(OperationCode operation, CancellationToken cancellationToken) =>
        client.SendAsync(new Request(operation, client, path, _watcher), cancellationToken);

    private sealed record Response(ErrorCode Error, Znode? Znode, long Zxid);

    /// <summary>A getData or an exists that also returns the zxid at which the server has answered it.</summary>
    private sealed class Request : WatchingRequest<Response>
    {
        internal Request(OperationCode operation, CoordinationClient client, string path, Action<WatchEvent> watcher)
        {
            Operation = operation;
            Set(path, ChrootPath.ToServer(client.Chroot, path), client.Watches, watcher);
        }

        internal override string Name => IsExists ? "exists" : "getData";

        internal override OperationCode Operation { get; }

        private bool IsExists => Operation == OperationCode.Exists;

        internal override bool IsResult(ErrorCode error) => error is ErrorCode.Ok or ErrorCode.NoNode or ErrorCode.NoAuth;

        protected override Response Read(ErrorCode error, ref JuteReader body) =>
            new(error, error == ErrorCode.Ok && !IsExists ? new Znode(body.ReadBufferAsArray(), Stat.Read(ref body)) : null, Zxid);

        protected override WatchKind? WatchSetBy(ErrorCode error) => error switch
        {
            ErrorCode.Ok => WatchKind.Data,
            ErrorCode.NoNode when IsExists => WatchKind.Exists,
            _ => null,
        };
    }
}
