using System.Text;
using Coordination.Engine;
using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Engine.Tree;
using Coordination.Engine.Watches;
using Coordination.Grains.Messages;
using Coordination.Server;
using Coordination.Server.Activity;
using Coordination.Server.Writing;
using Coordination.Protocol;
using Microsoft.Extensions.Logging;
using Orleans;

namespace Coordination.Grains;

/// <inheritdoc cref="IZnodeGrain"/>
/// <remarks>This project contains the grains that Orleans clients call. They read the silo's <see cref="Replica"/>, and write
/// through its pipeline, as the gateway does for ZooKeeper clients.</remarks>
internal sealed class ZnodeGrain : Grain, IZnodeGrain
{
    private readonly SiloWriter _writer;
    private readonly ReplicaReader _reader;
    private readonly TicketVerifier _verifier;
    private readonly ActivityRecorder _activity;
    private readonly ZnodeSubscriptions _subscriptions;
    private readonly ZnodeSubscriptions _recursiveSubscriptions;
    private byte[] _path = [];

    public ZnodeGrain(
        SiloWriter writer, Replica replica, ReplicaReader reader, TicketVerifier verifier, ActivityRecorder activity,
        ILogger<ZnodeGrain> logger)
    {
        _activity = activity;
        _writer = writer;
        _reader = reader;
        _verifier = verifier;
        _subscriptions = new ZnodeSubscriptions(WatchKind.Persistent, replica, logger);
        _recursiveSubscriptions = new ZnodeSubscriptions(WatchKind.Recursive, replica, logger);
    }

    private string Path => this.GetPrimaryKeyString();

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _path = Encoding.UTF8.GetBytes(Path);
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        _subscriptions.StopWatching();
        _recursiveSubscriptions.StopWatching();
        return Task.CompletedTask;
    }

    public async Task<CreatedZnode> CreateAsync(ZnodeCreation creation, SessionTicket? ticket = null)
    {
        _verifier.CheckData(Path, creation.Data);
        var reply = await WriteAsync(
            new CreateOperation(_path, creation.Data, creation.Acl ?? [Acl.Open], (int)creation.Mode, returnsStat: true)
            {
                IsContainer = creation.Mode == CreateMode.Container,
                TimeToLive = creation.TimeToLiveMilliseconds,
            },
            ticket);
        return new CreatedZnode(reply.Path, reply.Stat);
    }

    public Task<ZnodeData> GetAsync(SessionTicket? ticket = null) => ReadAsync(
        ticket, Permissions.Read,
        static (state, node, _) => new ZnodeData(node.HasData ? node.Data.ToArray() : null, node.Stat, state.LastZxid));

    public Task<ZnodeStat> FindAsync(SessionTicket? ticket = null) => LookAsync(
        ticket,
        (state, identities) => new ZnodeStat(
            state.Tree.Find(_path) is { } node ? Checked(state, node, identities, Permissions.Read).Stat : null, state.LastZxid));

    public async Task<Stat?> ExistsAsync(SessionTicket? ticket = null) => (await FindAsync(ticket)).Stat;

    public async Task<Stat> SetAsync(byte[]? data, int expectedVersion = -1, SessionTicket? ticket = null)
    {
        _verifier.CheckData(Path, data);
        return (await WriteAsync(new SetDataOperation(_path, data, expectedVersion), ticket)).Stat;
    }

    public async Task<long> DeleteAsync(int expectedVersion = -1, SessionTicket? ticket = null) =>
        (await WriteAsync(new DeleteOperation(_path, expectedVersion), ticket)).Zxid;

    public Task<Messages.ZnodeChildren> GetChildrenAsync(SessionTicket? ticket = null) =>
        ReadAsync(ticket, Permissions.Read, static (state, node, _) =>
        {
            var names = new List<string>(node.ChildCount);
            foreach (var child in node.Children)
                names.Add(Encoding.UTF8.GetString(child.Name));
            return new Messages.ZnodeChildren([.. names], node.Stat, state.LastZxid);
        });

    public Task<ZnodeAcl> GetAclAsync(SessionTicket? ticket = null) =>
        ReadAsync(ticket, Permissions.Read | Permissions.Admin, static (state, node, identities) =>
        {
            var acl = state.Tree.Acls[node.AclId];
            bool maySet = AccessRules.Allows(acl, Permissions.Admin, identities);
            return new ZnodeAcl(maySet ? acl.ToArray() : AccessRules.Mask(acl), node.Stat, state.LastZxid);
        });

    public async Task<ZnodeStat> ReplaceAclAsync(Acl[] acl, int expectedAversion = -1, SessionTicket? ticket = null)
    {
        var reply = await WriteAsync(new SetAclOperation(_path, acl, expectedAversion), ticket);
        return new ZnodeStat(reply.Stat, reply.Zxid);
    }

    public async Task<Stat> SetAclAsync(Acl[] acl, int expectedAversion = -1, SessionTicket? ticket = null) =>
        (await WriteAsync(new SetAclOperation(_path, acl, expectedAversion), ticket)).Stat;

    public Task<long> SubscribeAsync(IZnodeObserver observer, SessionTicket? ticket = null) =>
        SubscribeAsync(_subscriptions, observer, ticket);

    public Task<long> SubscribeRecursivelyAsync(IZnodeObserver observer, SessionTicket? ticket = null) =>
        SubscribeAsync(_recursiveSubscriptions, observer, ticket);

    public Task UnsubscribeAsync(IZnodeObserver observer)
    {
        _subscriptions.Unsubscribe(observer);
        _recursiveSubscriptions.Unsubscribe(observer);
        return Task.CompletedTask;
    }

    private Task<long> SubscribeAsync(ZnodeSubscriptions subscriptions, IZnodeObserver observer, SessionTicket? ticket)
    {
        var scheduler = TaskScheduler.Current;
        return LookAsync(ticket, (_, identities) =>
        {
            DelayDeactivation(ZnodeSubscriptions.Duration);
            return subscriptions.Subscribe(_path, observer, identities, scheduler);
        }, watches: 1);
    }

    // A missing znode may have been created on another silo, by a client that has notified this one. So it is looked up again after
    // a sync. FindAsync needs no sync, because a client that waits for a znode subscribes to it.
    private Task<T> ReadAsync<T>(SessionTicket? ticket, Permissions needed, Func<CoordinationState, Znode, Identity[], T> read)
    {
        return LookAsync(ticket, Look, confirmsMissing: _reader.IsShared);

        T Look(CoordinationState state, Identity[] identities)
        {
            var node = state.Tree.Find(_path) ?? throw new ZnodeException(ErrorCode.NoNode, Path, state.LastZxid);
            return read(state, Checked(state, node, identities, needed), identities);
        }
    }

    private async Task<T> LookAsync<T>(
        SessionTicket? ticket, Func<CoordinationState, Identity[], T> look, bool confirmsMissing = false, int watches = 0)
    {
        var caller = await _verifier.VerifyAsync(Path, ticket);
        T result;
        try
        {
            result = await _reader.LookAsync(Path, ticket?.Seen ?? 0, state => look(state, caller.Identities));
        }
        catch (ZnodeException error) when (error.Code == ErrorCode.NoNode && confirmsMissing)
        {
            await _reader.TryCatchUpAsync(Path);
            return await LookAsync(ticket, look);
        }
        catch (ZnodeException)
        {
            Count(caller, new Usage(1, _path.Length, 0, 1));
            throw;
        }
        int bytes = result switch
        {
            ZnodeData znode => znode.Data?.Length ?? 0,
            Messages.ZnodeChildren children => children.Names.Sum(static name => name.Length),
            _ => 0,
        };
        Count(caller, new Usage(1, _path.Length + bytes, watches, 0));
        return result;
    }

    // Orleans does not reveal the sizes of messages, so the bytes are those of paths, names and data.
    private void Count(Caller caller, in Usage usage, WriteOperation? write = null)
    {
        if (_activity.IsSample(usage, out double gap))
            _activity.Add(caller, null, write is null ? SampledPath.Of(_path) : SampledPath.Of(write), usage, gap);
    }

    private Znode Checked(CoordinationState state, Znode node, Identity[] identities, Permissions needed) =>
        AccessRules.Allows(state.Tree.Acls[node.AclId], needed, identities)
            ? node
            : throw new ZnodeException(ErrorCode.NoAuth, Path, state.LastZxid);

    private async Task<WriteReply> WriteAsync(WriteOperation operation, SessionTicket? ticket)
    {
        var caller = await _verifier.VerifyAsync(Path, ticket);
        int length = _path.Length + (((operation as CreateOperation)?.Data ?? (operation as SetDataOperation)?.Data)?.Length ?? 0);
        var reply = await _writer.WriteInTurnAsync(caller, operation, Path, length);
        Count(caller, new Usage(1, length, 0, reply.Error == ErrorCode.Ok ? 0 : 1), operation);
        if (reply.IsUnknown)
            throw new TimeoutException($"the ensemble has not decided the write of {Path} in time; it may still be applied");
        return reply.Error == ErrorCode.Ok ? reply : throw new ZnodeException(reply.Error, Path, reply.Zxid);
    }
}
