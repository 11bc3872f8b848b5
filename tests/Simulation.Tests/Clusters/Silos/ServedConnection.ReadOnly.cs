using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Simulation.Tests.Clusters.Connecting;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.Simulation.Tests.Clusters.Silos;

/// <content>A read-only session.</content>
internal sealed partial class ServedConnection
{
    private ReadOnlySession? _readOnly;

    private bool IsReadOnly => _readOnly is not null;

    // After a restore, a read-only silo that cannot reach the database may serve lost data. These reads are not checked.
    private bool ServesLostData => IsReadOnly && silo.World.Checker.HasLost(silo);

    private bool TryConnectReadOnly(ConnectMessage connect)
    {
        bool isAhead = connect.LastZxid > silo.Replica.LastZxid && silo.World.Mutations.RejectsNewerClients;
        if (!connect.CanBeReadOnly || isAhead || silo.World.Checker.HasLost(silo))
            return false;
        var request = new ConnectRequest(
            connect.LastZxid, connect.TimeoutMilliseconds, connect.SessionId, connect.Password, ReadOnly: true);
        if (!silo.ReadOnlySessions.TryAttach(request, out _readOnly))
            return false;
        if (_readOnly is null)
        {
            RejectSession();
            return false;
        }
        _session = _readOnly.Tracked;
        silo.ReadOnlySessions.Bind(_readOnly, this);
        var ticket = new SessionTicket(_session.Id, _readOnly.Password, _session.TimeoutMilliseconds, 0, []);
        _outbox.Add(new ConnectedMessage(ticket, _receivedAt) { IsReadOnly = true, IsLocal = _readOnly.IsLocal });
        Flush();
        return true;
    }

    private bool IsRejectedReadOnly(RequestKind kind) =>
        kind is RequestKind.Write or RequestKind.Sync || (kind == RequestKind.CloseSession && !_readOnly!.IsLocal);
}
