using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Server;
using Coordination.Server.Activity;
using Coordination.Server.Sessions;
using Coordination.ZooKeeperFrontend.Activity;
using Coordination.ZooKeeperFrontend.Authentication;
using Coordination.ZooKeeperFrontend.ChangeStreams;
using Coordination.ZooKeeperFrontend.Serving;
using Coordination.ZooKeeperFrontend.Sharing;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>Assembles a connection from its parts. A part with services of its own has a factory that supplies them.</summary>
internal sealed class ClientConnectionFactory(
    AttachedSession.Factory sessionFactory, UpdateWatches.Factory updatesFactory, ConnectionReads.Factory readsFactory,
    ConnectionWrites.Factory writesFactory, RequestExecutor.Factory executorFactory, Replica replica, SessionTracker tracker,
    FrontendOptions options, ServerStatistics statistics, FrontendLog log, ActivityRecorder recorder, SharedCapacity capacity)
{
    public ClientConnection Create(
        ConnectingClient client, Outbox outbox, long sessionId, long attachZxid, ReadOnlySession? readOnly = null)
    {
        var input = client.Connection.Transport.Input;
        Action abort = client.Connection.Abort;
        var caller = new Caller(sessionId, attachZxid, client.GetIdentities(options.Authentication)) { Peer = client.Peer };
        var session = sessionFactory.Create(caller, readOnly);
        var authentication = new ConnectionAuthentication(options.Authentication, caller);
        var activity = new ConnectionActivity(recorder, authentication, client.Remote);
        var channel = new ClientChannel(
            session, input, outbox, abort, client.Remote, client.Traffic, activity, replica, tracker, options, statistics, log,
            capacity);
        var watcher = new ConnectionWatcher(channel, authentication, replica, capacity.Slices);
        channel.CountMemory(Principal.Of(caller.SharingIdentities), watcher);
        var share = new ConnectionShare(capacity, channel, authentication, client.Socket);
        var updates = updatesFactory.Create(channel, watcher);
        var reads = readsFactory.Create(channel, authentication, watcher, updates);
        var writes = writesFactory.Create(channel, authentication, new QueuedReads(channel, reads, replica, options));
        var reader = new RequestReader(channel, authentication, reads, writes, share, options, statistics);
        var executor = executorFactory.Create(channel, authentication, reads, watcher, share);
        return new(
            channel, input, abort, client.Traffic, watcher, updates, writes, reader, executor, share, replica, tracker, statistics);
    }
}
