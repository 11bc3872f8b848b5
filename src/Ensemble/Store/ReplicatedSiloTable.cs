using Coordination.Protocol;
using Coordination.Ensemble.Messages;
using Coordination.Storage;

namespace Coordination.Ensemble.Store;

/// <summary>The table of silos, for one silo. The leader answers each call after a majority has confirmed it.</summary>
internal sealed class ReplicatedSiloTable(MemberGate gate) : ISiloTable
{
    // A silo that was declared dead can register again with the same identity. Heartbeats use this number, so that those of the old
    // registration fail.
    private int _registration;

    public async Task<int> RegisterAsync(SiloEntry entry, CancellationToken cancellationToken)
    {
        var result = await ExecuteAsync(new Command(CommandKind.Register) { Entry = entry }, cancellationToken);
        var silo = result.State.Silos.FirstOrDefault(silo => silo.Entry.Identity == entry.Identity)
            ?? throw new LogUnavailableException($"the silo cannot be registered: {result.Reason}");
        _registration = silo.Order;
        return silo.Server;
    }

    public async Task<bool> SendHeartbeatAsync(Guid identity, CancellationToken cancellationToken)
    {
        var command = new Command(CommandKind.Heartbeat) { Order = _registration };
        return (await ExecuteAsync(command, cancellationToken)).Error == ErrorCode.Ok;
    }

    public async Task<IReadOnlyList<SiloRecord>> ReadAsync(CancellationToken cancellationToken)
    {
        var result = await ExecuteAsync(new Command(CommandKind.Read), cancellationToken);
        return
        [
            .. result.State.Silos.OrderBy(static silo => silo.Server).Select(silo =>
                new SiloRecord(silo.Entry, silo.Server, silo.Order, result.Heartbeats.GetValueOrDefault(silo.Order))),
        ];
    }

    public Task LeaveAsync(Guid identity, CancellationToken cancellationToken) =>
        ExecuteAsync(new Command(CommandKind.Leave) { Order = _registration }, cancellationToken);

    public async Task<bool> RemoveAsync(SiloRecord silo, CancellationToken cancellationToken)
    {
        var command = new Command(CommandKind.DeclareDead) { Order = (int)silo.Order, Heartbeat = silo.Heartbeat };
        return (await ExecuteAsync(command, cancellationToken)).Error == ErrorCode.Ok;
    }

    private async Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancellationToken)
    {
        var result = await gate.Call(member => member.ExecuteAsync(command)).WaitAsync(cancellationToken);
        return result.Error == ErrorCode.ReconfigInProgress ? throw new LogUnavailableException(result.Reason) : result;
    }
}
