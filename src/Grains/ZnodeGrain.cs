using System.Text;
using Coordination.Engine;
using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Engine.Tree;
using Coordination.Grains.GatewayPort;
using Coordination.Grains.Memory;
using Coordination.Grains.Messages;
using Coordination.Grains.Subscriptions;
using Coordination.Grains.Znodes;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Activity;
using Coordination.Server.Sessions;
using Coordination.Server.Writing;
using Orleans;
using Orleans.Concurrency;
using Orleans.Runtime;

namespace Coordination.Grains;

/// <inheritdoc cref="IZnodeGrain"/>
/// <remarks>This project contains the grains that Orleans clients call. They read the silo's <see cref="Replica"/>, and write
/// through its pipeline, as the gateway does for ZooKeeper clients. This grain holds the last state that it has read, but the tree
/// stays the authority: each read checks that the tree's znode is unchanged.</remarks>
[Reentrant]
internal sealed class ZnodeGrain(
    GrainWriter writer, ActivityRecorder activity, SubscriptionHost host, IdleZnodes idle, ActivationMemory memory,
    ResponseWindows windows)
    : Grain, IZnodeGrain, IIncomingGrainCallFilter
{
    // The length of a read's record without its path.
    private const int ReadLength = 5;
    private const int BytesPerString = 32;

    private static readonly TimeSpan _sweepPeriod = TimeSpan.FromSeconds(5);

    private byte[] _path = [];
    private string? _pathText;
    // Null if no call has read the data, or if there is no room for it.
    private ZnodeState? _held;
    private bool _wasReadSinceSweep;
    private ZnodeSubscriptions? _subscriptions;
    private IGrainTimer? _sweeps;
    private int _calls;
    private bool _isCountedAsIdle;

    /// <summary>How many activations with a short path take as much memory.</summary>
    public int Weight => 1 + (_path.Length >> 10);

    public bool IsBusy => Volatile.Read(ref _calls) > 0;

    /// <summary>Counted by <see cref="IdleZnodes"/>, and reset by each call.</summary>
    public int IdleSeconds { get; set; }

    private string Path => _pathText ??= this.GetPrimaryKeyString();

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _path = Encoding.UTF8.GetBytes(Path);
        CountAsIdle();
        if (host.Index?.Contains(Path) == true)
            _ = OpenSubscriptions().SaveAsync();
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        _subscriptions?.Close();
        ReleaseState();
        return Task.CompletedTask;
    }

    // The ticks of a timer pass through here, too.
    public Task Invoke(IIncomingGrainCallContext context) =>
        context.InterfaceMethod.DeclaringType == typeof(IZnodeGrain) ? ServeAsync(context) : context.Invoke();

    /// <summary>Deactivates the grain unless it has subscribers or calls. May be called on any thread.</summary>
    /// <remarks>New calls of a grain that is leaving would wait for all calls in progress.</remarks>
    public void LeaveIfIdle() => GrainContext.Scheduler.QueueAction(() =>
    {
        _isCountedAsIdle = false;
        if (_sweeps is not null)
            return;
        if (IsBusy)
            CountAsIdle();
        else
            GrainContext.Deactivate(new DeactivationReason(DeactivationReasonCode.ActivationIdle, "no subscribers"));
    });

    public async Task<CreatedZnode> CreateAsync(ZnodeCreation creation, SessionTicket? ticket = null)
    {
        ArgumentNullException.ThrowIfNull(creation);
        var reply = await WriteAsync(GrainWriter.OperationOf(_path, creation), ticket);
        return new CreatedZnode(reply.Path, reply.Stat);
    }

    public Task<ZnodeData> GetAsync(SessionTicket? ticket = null) => ReadAsync<ZnodeData>(
        ticket, Permissions.Read, static (_, node) => (node.Data.Length, 0), (state, node, _) =>
        {
            var read = _held?.Unchanged == node ? _held : new ZnodeState(_path, node);
            long zxid = state.LastZxid;
            return () =>
            {
                Hold(read);
                return new ZnodeData(read.CopyData(), read.Stat, zxid);
            };
        });

    public Task<ZnodeStat> FindAsync(SessionTicket? ticket = null) => LookAsync(
        ticket,
        (state, identities) => Ready(new ZnodeStat(
            FindZnode(state) is { } node ? Checked(state, node, identities, Permissions.Read).Stat : null, state.LastZxid)));

    public async Task<Stat?> ExistsAsync(SessionTicket? ticket = null) => (await FindAsync(ticket)).Stat;

    public async Task<Stat> SetAsync(byte[]? data, int expectedVersion = -1, SessionTicket? ticket = null) =>
        (await WriteAsync(new SetDataOperation(_path, data, expectedVersion), ticket)).Stat;

    public async Task<long> DeleteAsync(int expectedVersion = -1, SessionTicket? ticket = null) =>
        (await WriteAsync(new DeleteOperation(_path, expectedVersion), ticket)).Zxid;

    public Task<Messages.ZnodeChildren> GetChildrenAsync(SessionTicket? ticket = null) => ReadAsync(
        ticket, Permissions.Read, static (_, node) => SizeOfNames(node),
        static (state, node, _) => Ready(new Messages.ZnodeChildren(CopyNames(node), node.Stat, state.LastZxid)));

    public Task<ZnodeAcl> GetAclAsync(SessionTicket? ticket = null) =>
        ReadAsync(ticket, Permissions.Read | Permissions.Admin, SizeOfAcl, static (state, node, identities) =>
        {
            var acl = state.Tree.Acls[node.AclId];
            bool maySet = AccessRules.Allows(acl, Permissions.Admin, identities);
            return Ready(new ZnodeAcl(maySet ? acl.ToArray() : AccessRules.Mask(acl), node.Stat, state.LastZxid));
        });

    public async Task<ZnodeStat> ReplaceAclAsync(Acl[] acl, int expectedAversion = -1, SessionTicket? ticket = null)
    {
        var reply = await WriteAsync(new SetAclOperation(_path, acl, expectedAversion), ticket);
        return new ZnodeStat(reply.Stat, reply.Zxid);
    }

    public async Task<Stat> SetAclAsync(Acl[] acl, int expectedAversion = -1, SessionTicket? ticket = null) =>
        (await WriteAsync(new SetAclOperation(_path, acl, expectedAversion), ticket)).Stat;

    public Task<long> SubscribeAsync(IZnodeObserver observer, SessionTicket? ticket = null) =>
        SubscribeAsync(observer, isRecursive: false, ticket);

    public Task<long> SubscribeRecursivelyAsync(IZnodeObserver observer, SessionTicket? ticket = null) =>
        SubscribeAsync(observer, isRecursive: true, ticket);

    public async Task UnsubscribeAsync(IZnodeObserver observer)
    {
        if (!ZnodePath.IsValid(_path))
            return;
        await host.Verifier.AdmitAsync(Path);
        await OpenSubscriptions().UnsubscribeAsync(observer.GetGrainId());
        if (_calls == 1)
            CloseUnusedSubscriptions();
    }

    private async Task ServeAsync(IIncomingGrainCallContext context)
    {
        (_calls, IdleSeconds) = (_calls + 1, 0);
        try
        {
            host.Verifier.CheckLength(Path, _path.Length + ReadLength);
            await context.Invoke();
        }
        finally
        {
            _calls--;
        }
    }

    private async Task<long> SubscribeAsync(IZnodeObserver observer, bool isRecursive, SessionTicket? ticket)
    {
        if (observer is null || !ZnodePath.IsValid(_path))
            throw new ZnodeException(ErrorCode.BadArguments, Path, observer is null ? "no observer" : "invalid path");
        var caller = await host.Verifier.VerifyAsync(Path, ticket);
        // The subscription keeps the name of the ticket's password, so that it ends with that password.
        var identities = TicketSigner.WithoutSignature(ticket?.Identities ?? []);
        var subscriber = new Subscriber(observer.GetGrainId(), isRecursive, caller.SessionId, ticket?.Password ?? [], identities)
        {
            Peer = caller.Peer,
        };
        Count(caller, new Usage(1, _path.Length, 1, 0));
        return await OpenSubscriptions().SubscribeAsync(observer, subscriber, ticket?.Seen ?? 0);
    }

    private static (long Bytes, long Overhead) SizeOfAcl(CoordinationState state, Znode node) =>
        (state.Tree.Acls[node.AclId].ToArray().Sum(static entry => entry.Identity.Id?.Length ?? 0), 0);

    // A string has two bytes for each character.
    private static (long Bytes, long Overhead) SizeOfNames(Znode node) =>
        (node.Children.NameBytes + node.ChildCount, node.Children.NameBytes + ((long)BytesPerString * node.ChildCount));

    private static string[] CopyNames(Znode node)
    {
        var names = new List<string>(node.ChildCount);
        foreach (var child in node.Children)
            names.Add(Encoding.UTF8.GetString(child.Name));
        return [.. names];
    }

    private static Func<T> Ready<T>(T response) => () => response;

    private Znode? FindZnode(CoordinationState state) => _held?.Unchanged ?? state.Tree.Find(_path);

    private void Hold(ZnodeState state)
    {
        _wasReadSinceSweep = true;
        if (state != _held || idle.IsUnderPressure)
            ReleaseState();
        if (_held is null && !idle.IsUnderPressure && memory.TryAddData(state.Stat.DataLength))
            _held = state;
    }

    private void ReleaseState()
    {
        if (_held is not null)
            memory.RemoveData(_held.Stat.DataLength);
        _held = null;
    }

    private ZnodeSubscriptions OpenSubscriptions()
    {
        _sweeps ??= this.RegisterGrainTimer(
            Sweep, new GrainTimerCreationOptions(_sweepPeriod, _sweepPeriod) { Interleave = true, KeepAlive = true });
        return _subscriptions ??= new ZnodeSubscriptions(host, Path);
    }

    private Task Sweep()
    {
        _subscriptions?.Sweep();
        // Subscribers keep the activation, which would otherwise take its state along when it is idle.
        if (!_wasReadSinceSweep || idle.IsUnderPressure)
            ReleaseState();
        _wasReadSinceSweep = false;
        if (!IsBusy)
            CloseUnusedSubscriptions();
        return Task.CompletedTask;
    }

    // While the storage is unavailable, grains wait for their records. Under pressure they give that up: if a record exists after
    // all, SubscriptionKeeper finds it.
    private void CloseUnusedSubscriptions()
    {
        if (_subscriptions is null || !(_subscriptions.IsEmpty || (idle.IsUnderPressure && _subscriptions.SeemsEmpty)))
            return;
        _subscriptions.Close();
        _sweeps!.Dispose();
        (_sweeps, _subscriptions) = (null, null);
        CountAsIdle();
    }

    private void CountAsIdle()
    {
        if (_isCountedAsIdle)
            return;
        _isCountedAsIdle = true;
        idle.Add(this);
    }

    // A missing znode may have been created on another silo, by a client that has notified this one. So it is looked up again after
    // a sync. FindAsync needs no sync, because a client that waits for a znode subscribes to it.
    private Task<T> ReadAsync<T>(
        SessionTicket? ticket, Permissions needed, Func<CoordinationState, Znode, (long Bytes, long Overhead)> sizeOf,
        Func<CoordinationState, Znode, Identity[], Func<T>> read)
    {
        return LookAsync(
            ticket, (state, identities) => read(state, Find(state, identities), identities),
            (state, identities) => sizeOf(state, Find(state, identities)), confirmsMissing: host.Reader.IsShared);

        Znode Find(CoordinationState state, Identity[] identities)
        {
            var node = FindZnode(state) ?? throw new ZnodeException(ErrorCode.NoNode, Path, state.LastZxid);
            return Checked(state, node, identities, needed);
        }
    }

    // The look runs under the replica's lock. It returns the function that builds the response afterwards.
    private async Task<T> LookAsync<T>(
        SessionTicket? ticket, Func<CoordinationState, Identity[], Func<T>> look,
        Func<CoordinationState, Identity[], (long Bytes, long Overhead)>? measure = null, bool confirmsMissing = false)
    {
        var caller = await host.Verifier.VerifyAsync(Path, ticket);
        long seen = ticket?.Seen ?? 0;
        T result;
        try
        {
            ResponseWindow? window = null;
            if (measure is not null)
            {
                var size = await host.Reader.LookAsync(Path, seen, state => measure(state, caller.Identities));
                window = await windows.ReserveAsync(Path, size.Bytes, size.Overhead);
            }
            try
            {
                var build = await host.Reader.LookAsync(Path, seen, state => look(state, caller.Identities));
                result = build();
            }
            finally
            {
                window?.EndBuilding();
            }
        }
        catch (ZnodeException error) when (error.Code == ErrorCode.NoNode && confirmsMissing)
        {
            await host.Reader.TryCatchUpAsync(Path);
            return await LookAsync(ticket, look, measure);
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
        Count(caller, new Usage(1, _path.Length + bytes, 0, 0));
        return result;
    }

    // Orleans does not reveal the sizes of messages, so the bytes are those of paths, names and data.
    private void Count(Caller caller, in Usage usage)
    {
        if (activity.IsSample(usage, out double gap))
            activity.Add(caller, null, SampledPath.Of(_path), usage, gap);
    }

    private Znode Checked(CoordinationState state, Znode node, Identity[] identities, Permissions needed) =>
        AccessRules.Allows(state.Tree.Acls[node.AclId], needed, identities)
            ? node
            : throw new ZnodeException(ErrorCode.NoAuth, Path, state.LastZxid);

    private async Task<WriteReply> WriteAsync(WriteOperation operation, SessionTicket? ticket)
    {
        var reply = await writer.WriteAsync(Path, operation, ticket);
        return reply.Error == ErrorCode.Ok ? reply : throw new ZnodeException(reply.Error, Path, reply.Zxid);
    }
}
