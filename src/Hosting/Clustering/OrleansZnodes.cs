using System.Security.Cryptography;
using System.Text;
using Coordination.Engine.Requests;
using Coordination.Engine.Tree;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Hosting.Clustering;

/// <summary>The znodes below <c>/zookeeper/orleans</c>, in which an ensemble stores the tables of Orleans. It uses no
/// grains.</summary>
/// <remarks>Each method throws <see cref="LogUnavailableException"/> or <see cref="TimeoutException"/> without a quorum.</remarks>
internal sealed class OrleansZnodes(Replica replica, LogTailReader tail, SiloWriter writer)
{
    private const string Root = "/zookeeper/orleans";
    private const int ChildrenPerLock = 256;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);

    /// <summary>Converts any key to the name of a znode.</summary>
    public static string NameOf(string key) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)), 0, 16);

    /// <summary>Reads the latest value of a znode; null if it does not exist.</summary>
    public async Task<Row?> ReadAsync(string path)
    {
        await tail.SyncAsync(CancellationToken.None).AsTask().WaitAsync(_timeout);
        using (replica.Lock.EnterRead())
            return Find(path);
    }

    /// <summary>Reads the latest values of the children whose names match.</summary>
    public async Task<List<Row>> ReadChildrenAsync(string path, Func<string, bool> isWanted)
    {
        await tail.SyncAsync(CancellationToken.None).AsTask().WaitAsync(_timeout);
        ZnodeChildren.Snapshot? children;
        using (replica.Lock.EnterRead())
            children = replica.State.Tree.Find(PathOf(path))?.Children.TakeSnapshot();
        var rows = new List<Row>();
        foreach (var chunk in (children?.Children ?? []).Chunk(ChildrenPerLock))
        {
            replica.Lock.YieldToWriter();
            using (replica.Lock.EnterRead())
            {
                rows.AddRange(chunk.Select(static child => Encoding.UTF8.GetString(child.Name)).Where(isWanted)
                    .Select(name => Find($"{path}/{name}")).OfType<Row>());
            }
        }
        return rows;
    }

    /// <summary>Creates or changes a znode that is unchanged since it was read.</summary>
    /// <param name="path">The path below the root.</param>
    /// <param name="data">The new data.</param>
    /// <param name="etag">What <see cref="Row.ETag"/> was; null if the znode did not exist.</param>
    /// <returns>The new ETag; null if the znode has changed.</returns>
    public async Task<string?> WriteAsync(string path, byte[] data, string? etag)
    {
        if (etag is not null)
        {
            return await FindVersionAsync(path, etag) is { } known
                && await ChangeAsync(known, new SetDataOperation(PathOf(path), data, known.Version))
                ? ETagOf(known.Czxid, known.Version + 1)
                : null;
        }
        var reply = await CreateAsync($"{Root}/{path}", data);
        return reply.Error == ErrorCode.Ok ? ETagOf(reply.Zxid, 0) : null;
    }

    /// <summary>Creates a znode, or changes it whatever its version is, so that concurrent calls do not conflict.</summary>
    /// <returns>The new ETag; null if another call has created the znode meanwhile.</returns>
    public async Task<string?> OverwriteAsync(string path, byte[] data)
    {
        var reply = await SendAsync(new SetDataOperation(PathOf(path), data, -1));
        return reply.Error == ErrorCode.Ok ? ETagOf(reply.Stat.Czxid, reply.Stat.Version) : await WriteAsync(path, data, null);
    }

    /// <returns>False if the znode has changed since it was read.</returns>
    public async Task<bool> DeleteAsync(string path, string etag) =>
        await FindVersionAsync(path, etag) is { } known
            && await ChangeAsync(known, new DeleteOperation(PathOf(path), known.Version));

    private static byte[] PathOf(string path) => Encoding.UTF8.GetBytes($"{Root}/{path}");

    // With the zxid, a znode that is created again has other ETags.
    private static string ETagOf(long czxid, int version) => $"{czxid:x}.{version}";

    private async Task<Row?> FindVersionAsync(string path, string etag)
    {
        using (replica.Lock.EnterRead())
        {
            if (Find(path) is { } applied && applied.ETag == etag)
                return applied;
        }
        return await ReadAsync(path) is { } latest && latest.ETag == etag ? latest : null;
    }

    private async Task<bool> ChangeAsync(Row known, WriteOperation change)
    {
        var isSameZnode = new CheckOperation(PathOf(known.Path), -1) { Czxid = known.Czxid };
        return (await SendAsync(new MultiOperation([isSameZnode, change]))).Error == ErrorCode.Ok;
    }

    private async Task<WriteReply> CreateAsync(string path, byte[] data)
    {
        var create = new CreateOperation(
            Encoding.UTF8.GetBytes(path), data, [Acl.ReadOnly], (int)CreateMode.Persistent, returnsStat: false);
        var reply = await SendAsync(create);
        if (reply.Error != ErrorCode.NoNode)
            return reply;
        await CreateAsync(path[..path.LastIndexOf('/')], []);
        return await SendAsync(create);
    }

    private async Task<WriteReply> SendAsync(WriteOperation operation)
    {
        var reply = await writer.WriteAsync(Caller.Service, operation).WaitAsync(_timeout);
        return reply.Error is ErrorCode.Ok or ErrorCode.NoNode or ErrorCode.NodeExists or ErrorCode.BadVersion
            ? reply
            : throw new LogUnavailableException($"a table of Orleans cannot be written: {reply.Error}");
    }

    private Row? Find(string path) =>
        replica.State.Tree.Find(PathOf(path)) is { } node
            ? new Row(path, node.Data.ToArray(), node.Czxid, node.Stat.Version)
            : null;

    public sealed record Row(string Path, byte[] Data, long Czxid, int Version)
    {
        public string ETag => ETagOf(Czxid, Version);
    }
}
