using System.Net;
using System.Text;

namespace Coordination.Testing.RawProtocol;

/// <summary>A client for tests, with one method per operation. See <see cref="RawConnection"/>.</summary>
public sealed class RawZooKeeperClient : RawConnection
{
    private const int DataAndStat = 3;
    private const OperationCode Once = (OperationCode)7001;

    private RawZooKeeperClient(FrameSocket socket, ConnectParameters parameters)
        : base(socket, parameters)
    {
    }

    /// <summary>Connects and waits until the session is established.</summary>
    /// <exception cref="SessionExpiredException">The session does not exist, or the password is wrong.</exception>
    /// <exception cref="ConnectionLostException">The server closed the connection without a response.</exception>
    public static async Task<RawZooKeeperClient> ConnectAsync(IPEndPoint server, ConnectParameters? parameters = null)
    {
        parameters ??= new ConnectParameters();
        var client = await OpenAsync(server, parameters);
        try
        {
            await client.Handshake.WaitAsync(parameters.ConnectTimeout);
            return client;
        }
        catch
        {
            await client.DisposeAsync();
            throw;
        }
    }

    /// <summary>Connects and sends the connect request, but does not wait for the response. As with ZooKeeper's client, requests
    /// can follow at once.</summary>
    public static async Task<RawZooKeeperClient> OpenAsync(IPEndPoint server, ConnectParameters? parameters = null)
    {
        parameters ??= new ConnectParameters();
        var socket = await FrameSocket.ConnectAsync(server, parameters.ConnectTimeout, parameters.LocalAddress);
        var client = new RawZooKeeperClient(socket, parameters);
        client.Start(parameters);
        return client;
    }

    /// <summary>Sends pings at an interval until the connection ends.</summary>
    public void KeepAlive(TimeSpan interval) => _ = Task.Run(async () =>
    {
        try
        {
            using var timer = new PeriodicTimer(interval);
            while (await timer.WaitForNextTickAsync(Stopping))
                await PingAsync();
        }
        catch (Exception exception) when (exception is OperationCanceledException or ConnectionLostException
            or ProtocolViolationException)
        {
            // Callers that wait for a reply receive this exception.
        }
    });

    public Task<Reply<string>> CreateAsync(
        string path, byte[]? data, CreateMode mode = CreateMode.Persistent, IReadOnlyList<AclEntry>? acl = null) =>
        SendAsync(
            OperationCode.Create,
            $"create {path}",
            writer => MultiOperation.WriteCreate(writer, path, data, mode, acl),
            static (ref JuteReader reader) => ReadPath(ref reader));

    public Task<Reply<CreatedZnode>> Create2Async(
        string path, byte[]? data, CreateMode mode = CreateMode.Persistent, IReadOnlyList<AclEntry>? acl = null,
        WriteNumber? number = null) =>
        SendWriteAsync(
            number,
            OperationCode.Create2,
            $"create2 {path}",
            writer => MultiOperation.WriteCreate(writer, path, data, mode, acl),
            ReadCreatedZnode);

    public Task<Reply<CreatedZnode>> CreateContainerAsync(
        string path, byte[]? data, IReadOnlyList<AclEntry>? acl = null, WriteNumber? number = null) =>
        SendWriteAsync(
            number,
            OperationCode.CreateContainer,
            $"createContainer {path}",
            writer => MultiOperation.WriteCreate(writer, path, data, CreateMode.Container, acl),
            ReadCreatedZnode);

    /// <param name="path">The znode.</param>
    /// <param name="data">Its data.</param>
    /// <param name="mode">One of the two modes with a TTL.</param>
    /// <param name="ttl">The TTL in milliseconds.</param>
    /// <param name="acl">Its ACL.</param>
    /// <param name="number">The write number; null for none.</param>
    public Task<Reply<CreatedZnode>> CreateTtlAsync(
        string path, byte[]? data, CreateMode mode, long ttl, IReadOnlyList<AclEntry>? acl = null,
        WriteNumber? number = null) =>
        SendWriteAsync(
            number,
            OperationCode.CreateTtl,
            $"createTTL {path}",
            writer =>
            {
                MultiOperation.WriteCreate(writer, path, data, mode, acl);
                writer.WriteLong(ttl);
            },
            ReadCreatedZnode);

    public Task<Reply<Nothing>> DeleteAsync(string path, int version = -1, WriteNumber? number = null) => SendWriteAsync(
        number, OperationCode.Delete, $"delete {path}", writer => WritePathAndNumber(writer, path, version), ReadNothing);

    /// <summary>If the znode does not exist, the error is NoNode, and the watch is set nevertheless.</summary>
    public Task<Reply<Stat>> ExistsAsync(string path, bool watch = false) => SendAsync(
        OperationCode.Exists, $"exists {path}", writer => WritePathAndWatch(writer, path, watch), Stat.Read);

    public Task<Reply<ZnodeData>> GetDataAsync(string path, bool watch = false) => SendAsync(
        OperationCode.GetData,
        $"getData {path}",
        writer => WritePathAndWatch(writer, path, watch),
        static (ref JuteReader reader) => new ZnodeData(reader.ReadBuffer(), Stat.Read(ref reader)));

    public Task<Reply<Stat>> SetDataAsync(
        string path, byte[]? data, int version = -1, WriteNumber? number = null) => SendWriteAsync(
        number,
        OperationCode.SetData,
        $"setData {path}",
        writer =>
        {
            writer.WriteString(path);
            writer.WriteBuffer(data);
            writer.WriteInt(version);
        },
        Stat.Read);

    public Task<Reply<ZnodeAcl>> GetAclAsync(string path) => SendAsync(
        OperationCode.GetAcl,
        $"getACL {path}",
        writer => writer.WriteString(path),
        static (ref JuteReader reader) => new ZnodeAcl(reader.ReadVector(AclEntry.Read), Stat.Read(ref reader)));

    public Task<Reply<Stat>> SetAclAsync(
        string path, IReadOnlyList<AclEntry> acl, int version = -1, WriteNumber? number = null) => SendWriteAsync(
        number,
        OperationCode.SetAcl,
        $"setACL {path}",
        writer =>
        {
            writer.WriteString(path);
            writer.WriteAcl(acl);
            writer.WriteInt(version);
        },
        Stat.Read);

    public Task<Reply<IReadOnlyList<string>>> GetChildrenAsync(string path, bool watch = false) => SendAsync(
        OperationCode.GetChildren,
        $"getChildren {path}",
        writer => WritePathAndWatch(writer, path, watch),
        static (ref JuteReader reader) => reader.ReadStrings());

    public Task<Reply<ZnodeChildren>> GetChildren2Async(string path, bool watch = false) => SendAsync(
        OperationCode.GetChildren2,
        $"getChildren2 {path}",
        writer => WritePathAndWatch(writer, path, watch),
        static (ref JuteReader reader) => new ZnodeChildren(reader.ReadStrings(), Stat.Read(ref reader)));

    public Task<Reply<string>> SyncAsync(string path) => SendAsync(
        OperationCode.Sync,
        $"sync {path}",
        writer => writer.WriteString(path),
        static (ref JuteReader reader) => ReadPath(ref reader));

    /// <summary>The error of the reply is Ok even if the multi failed; the errors are in the results.</summary>
    public Task<Reply<IReadOnlyList<MultiResult>>> MultiAsync(params IReadOnlyList<MultiOperation> operations) =>
        MultiAsync(null, operations);

    /// <summary>Sends a multi with a write number. If it is a repeated one, the reply itself can have an error.</summary>
    public Task<Reply<IReadOnlyList<MultiResult>>> MultiAsync(
        WriteNumber? number, IReadOnlyList<MultiOperation> operations) => SendWriteAsync(
        number, OperationCode.Multi, "multi", writer => WriteOperations(writer, operations), MultiResult.ReadAll);

    public Task<Reply<IReadOnlyList<MultiResult>>> MultiReadAsync(params IReadOnlyList<MultiOperation> operations) =>
        SendAsync(
            OperationCode.MultiRead, "multiRead", writer => WriteOperations(writer, operations), MultiResult.ReadAll);

    public Task<Reply<Nothing>> CheckWatchesAsync(string path, WatcherType type) => SendAsync(
        OperationCode.CheckWatches, $"checkWatches {path}", writer => WritePathAndNumber(writer, path, (int)type), ReadNothing);

    public Task<Reply<Nothing>> RemoveWatchesAsync(string path, WatcherType type) => SendAsync(
        OperationCode.RemoveWatches, $"removeWatches {path}", writer => WritePathAndNumber(writer, path, (int)type), ReadNothing);

    public Task<Reply<Nothing>> AddWatchAsync(string path, AddWatchMode mode) => SendAsync(
        OperationCode.AddWatch,
        $"addWatch {path}",
        writer => WritePathAndNumber(writer, path, (int)mode),
        static (ref JuteReader reader) => reader.ReadInt() == 0
            ? default(Nothing)
            : throw new ProtocolViolationException("addWatch has an error in its body and none in its header"));

    public Task<Reply<IReadOnlyList<string>>> GetEphemeralsAsync(string prefix) => SendAsync(
        OperationCode.GetEphemerals,
        $"getEphemerals {prefix}",
        writer => writer.WriteString(prefix),
        static (ref JuteReader reader) => reader.ReadStrings());

    public Task<Reply<int>> GetAllChildrenNumberAsync(string path) => SendAsync(
        OperationCode.GetAllChildrenNumber,
        $"getAllChildrenNumber {path}",
        writer => writer.WriteString(path),
        static (ref JuteReader reader) => reader.ReadInt());

    public Task<Reply<IReadOnlyList<ClientInfo>>> WhoAmIAsync() => SendAsync(
        OperationCode.WhoAmI,
        "whoAmI",
        static _ => { },
        static (ref JuteReader reader) => reader.ReadVector(ClientInfo.Read));

    public Task<Reply<byte[]?>> SaslAsync(byte[] token) => SendAsync(
        OperationCode.Sasl, "sasl", writer => writer.WriteBuffer(token), static (ref JuteReader reader) => reader.ReadBuffer());

    public Task<Reply<Nothing>> PingAsync() =>
        Send(_pings, PingXid, OperationCode.Ping, "ping", static _ => { }, ReadNothing);

    public Task<Reply<Nothing>> AuthenticateAsync(string scheme, string? credentials) => Send(
        _authentications,
        AuthXid,
        OperationCode.Auth,
        $"auth {scheme}",
        writer =>
        {
            writer.WriteInt(0);
            writer.WriteString(scheme);
            writer.WriteBuffer(credentials is null ? null : Encoding.UTF8.GetBytes(credentials));
        },
        ReadNothing);

    /// <summary>Sets watches again after the session was attached. Changes since the zxid arrive as notifications.</summary>
    public Task<Reply<Nothing>> SetWatchesAsync(
        long relativeZxid,
        IReadOnlyCollection<string>? data,
        IReadOnlyCollection<string>? exist,
        IReadOnlyCollection<string>? child) => Send(
        _watchResets,
        SetWatchesXid,
        OperationCode.SetWatches,
        "setWatches",
        writer =>
        {
            writer.WriteLong(relativeZxid);
            writer.WriteStrings(data);
            writer.WriteStrings(exist);
            writer.WriteStrings(child);
        },
        ReadNothing);

    /// <summary>Like setWatches, but including persistent watches.</summary>
    public Task<Reply<Nothing>> SetWatches2Async(
        long relativeZxid,
        IReadOnlyCollection<string>? data,
        IReadOnlyCollection<string>? exist,
        IReadOnlyCollection<string>? child,
        IReadOnlyCollection<string>? persistent,
        IReadOnlyCollection<string>? persistentRecursive) => Send(
        _watchResets,
        SetWatchesXid,
        OperationCode.SetWatches2,
        "setWatches2",
        writer =>
        {
            writer.WriteLong(relativeZxid);
            writer.WriteStrings(data);
            writer.WriteStrings(exist);
            writer.WriteStrings(child);
            writer.WriteStrings(persistent);
            writer.WriteStrings(persistentRecursive);
        },
        ReadNothing);

    /// <summary>Closes the session, and waits until the server has closed the connection after its reply.</summary>
    public async Task<Reply<Nothing>> CloseSessionAsync()
    {
        var reply = await SendAsync(
            OperationCode.CloseSession,
            "closeSession",
            static _ => { },
            (ref JuteReader _) =>
            {
                // Set in the receive loop, so that it applies to the next frame.
                IsCloseReplyReceived = true;
                return default(Nothing);
            });
        await Ended.WaitAsync(TimeSpan.FromSeconds(60));
        return reply;
    }

    // Extensions of ZooKeeper's protocol; see docs/internals/protocol.md.

    public Task<Reply<Stat>> SetDataOnceAsync(long number, long firstOpen, string path, byte[]? data, int version = -1) =>
        SetDataAsync(path, data, version, new WriteNumber(number, firstOpen));

    public Task<Reply<CreatedZnode>> CreateOnceAsync(
        long number, long firstOpen, string path, byte[]? data, CreateMode mode = CreateMode.Persistent) =>
        Create2Async(path, data, mode, number: new WriteNumber(number, firstOpen));

    /// <summary>Watches a znode and its descendants. The changes arrive as <see cref="RawConnection.Updates"/>.</summary>
    /// <param name="watch">The number of the watch.</param>
    /// <param name="path">The znode.</param>
    /// <param name="zxid">The watch reports all changes after this zxid; -1 for new changes only.</param>
    public Task<Reply<Nothing>> WatchTreeFromAsync(int watch, string path, long zxid) =>
        WatchFromAsync(watch, path, mode: 1, zxid);

    /// <summary>Watches a znode alone.</summary>
    /// <inheritdoc cref="WatchTreeFromAsync"/>
    public Task<Reply<Nothing>> WatchZnodeFromAsync(int watch, string path, long zxid) =>
        WatchFromAsync(watch, path, mode: 0, zxid);

    /// <param name="path">The znode.</param>
    /// <param name="after">The last name of the previous page; empty for the first page.</param>
    /// <param name="max">The maximum number of children.</param>
    /// <param name="zxid">The zxid of the first page; -1 for the first page.</param>
    public Task<Reply<ChildrenPage>> GetChildrenPageAsync(string path, string after, int max, long zxid) => SendAsync(
        OperationCode.ChildrenPage,
        $"childrenPage {path}",
        writer =>
        {
            writer.WriteString(path);
            writer.WriteString(after);
            writer.WriteInt(max);
            writer.WriteInt(DataAndStat);
            writer.WriteLong(zxid);
        },
        ChildrenPage.Read);

    /// <summary>Deletes a znode and its descendants.</summary>
    /// <returns>The number of deleted znodes.</returns>
    public Task<Reply<int>> DeleteTreeAsync(string path, int version = -1) => SendAsync(
        OperationCode.DeleteTree,
        $"deleteTree {path}",
        writer => WritePathAndNumber(writer, path, version),
        static (ref JuteReader reader) => reader.ReadInt());

    private static Nothing ReadNothing(ref JuteReader body) => default;

    private static string ReadPath(ref JuteReader reader) =>
        reader.ReadString() ?? throw new ProtocolViolationException("a path is null");

    private static CreatedZnode ReadCreatedZnode(ref JuteReader reader) =>
        new(ReadPath(ref reader), Stat.Read(ref reader));

    private static void WritePathAndWatch(JuteWriter writer, string path, bool watch)
    {
        writer.WriteString(path);
        writer.WriteBool(watch);
    }

    private static void WritePathAndNumber(JuteWriter writer, string path, int number)
    {
        writer.WriteString(path);
        writer.WriteInt(number);
    }

    private static void WriteOperations(JuteWriter writer, IReadOnlyList<MultiOperation> operations)
    {
        foreach (var operation in operations)
            operation.Write(writer);
        MultiOperation.WriteEnd(writer);
    }

    private Task<Reply<T>> SendWriteAsync<T>(
        WriteNumber? number, OperationCode code, string description, Action<JuteWriter> writeBody, RecordReader<T> readBody)
    {
        if (number is not { } given)
            return SendAsync(code, description, writeBody, readBody);
        return SendAsync(
            Once,
            $"{description} as {given.Number}",
            writer =>
            {
                writer.WriteLong(given.Number);
                writer.WriteLong(given.FirstOpen);
                writer.WriteInt((int)code);
                writeBody(writer);
            },
            readBody);
    }

    private Task<Reply<Nothing>> WatchFromAsync(int watch, string path, int mode, long zxid) => SendAsync(
        OperationCode.WatchFrom,
        $"watchFrom {path}",
        writer =>
        {
            writer.WriteInt(watch);
            writer.WriteString(path);
            writer.WriteInt(mode);
            writer.WriteLong(zxid);
        },
        ReadNothing);
}
