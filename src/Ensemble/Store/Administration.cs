using Coordination.Protocol;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Servers;
using Coordination.Storage;

namespace Coordination.Ensemble.Store;

/// <summary>The operator's commands. Each returns the leader's response to its last step.</summary>
/// <remarks>Each method throws <see cref="LogUnavailableException"/> if the leader does not respond. It can be repeated.</remarks>
internal sealed class Administration(MemberGate gate, bool isEncrypted)
{
    // The client's connection answers no pings meanwhile.
    private const int MaxCatchUpPolls = 40;
    private const int MaxFollowerPolls = 20;

    private static readonly TimeSpan _poll = TimeSpan.FromMilliseconds(100);

    public Task<CommandResult> ReadAsync(CancellationToken cancellationToken) =>
        ExecuteAsync(new Command(CommandKind.Read), cancellationToken);

    /// <inheritdoc cref="ServerCheck"/>
    public Task<CommandResult> CheckAsync(CancellationToken cancellationToken) =>
        new ServerCheck(gate, ReadAsync).RunAsync(cancellationToken);

    /// <summary>Adds, changes and removes servers, one at a time. It ends at the first error.</summary>
    /// <returns>OperationTimeout instead of that error if earlier steps have changed the servers: every other error means that
    /// nothing was applied.</returns>
    /// <param name="joining">The servers to add or change.</param>
    /// <param name="leaving">The ids to remove; null for all that are not joining.</param>
    /// <param name="version">The version that the list of servers must have; null for any.</param>
    /// <param name="cancellationToken">Cancels the remaining steps.</param>
    public async Task<CommandResult> ReconfigureAsync(
        IReadOnlyList<EnsembleServer> joining, IReadOnlyList<int>? leaving, long? version, CancellationToken cancellationToken)
    {
        var result = await ReadAsync(cancellationToken);
        var current = result.State;
        var removed = current.Servers.Select(static server => server.Id)
            .Where(id => (leaving?.Contains(id) ?? true) && joining.All(server => server.Id != id)).ToList();
        if (version is not null && version != current.VisibleVersion)
            return Rejected(result, ErrorCode.BadVersion, "the servers have changed since that version");
        if (FindMistake(current, joining, removed) is { } mistake)
            return Rejected(result, ErrorCode.BadArguments, mistake);
        bool hasChanged = false;
        // New voters first, so that the ensemble never has fewer than before or after.
        var (voters, observers) = (joining.Where(IsParticipant).ToList(), joining.Where(static server => !IsParticipant(server)));
        await RunAsync(voters.Select(static server => new Command(CommandKind.Add) { Server = server }));
        for (int poll = 0; poll < MaxCatchUpPolls && result.Error == ErrorCode.Ok && Behind() is not null; poll++)
        {
            await Task.Delay(_poll, cancellationToken);
            result = await ReadAsync(cancellationToken);
        }
        if (result.Error == ErrorCode.Ok && removed.Count > 0 && Behind() is { } behind)
            result = Rejected(result, ErrorCode.NewConfigNoQuorum, $"server {behind.Id} has not caught up, so none was removed");
        await RunAsync(observers.Select(static server => new Command(CommandKind.Add) { Server = server }));
        // This server last, because its silo ends when it is removed.
        int own = gate.Read(static member => member.Id.Server);
        await RunAsync(removed.OrderBy(id => id == own).Select(static id => new Command(CommandKind.Remove) { ServerId = id }));
        return result.Error != ErrorCode.Ok && hasChanged
            ? Rejected(result, ErrorCode.OperationTimeout, $"only the first steps of the change were made: {result.Reason}")
            : result;

        EnsembleServer? Behind() => voters.Find(server => result.State.Find(server.Id) is not { IsVoter: true });

        async Task RunAsync(IEnumerable<Command> commands)
        {
            foreach (var command in commands.TakeWhile(_ => result.Error == ErrorCode.Ok))
            {
                result = await ExecuteAsync(command with { Version = version }, cancellationToken);
                version = null;
                hasChanged |= result.Error == ErrorCode.Ok && !Listed(result.State).SequenceEqual(Listed(current));
            }
        }
    }

    /// <summary>Gives up the data folder of a server, and admits its next one.</summary>
    public async Task<CommandResult> ReplaceAsync(int id, CancellationToken cancellationToken)
    {
        long folder = (await ReadAsync(cancellationToken)).State.Find(id)?.Folder ?? 0;
        return await ExecuteAsync(new Command(CommandKind.Replace) { ServerId = id, Folder = folder }, cancellationToken);
    }

    /// <param name="id">The next leader; null for the voter that is least behind.</param>
    public async Task<CommandResult> TransferAsync(int? id, CancellationToken cancellationToken)
    {
        var status = await ReadAsync(cancellationToken);
        id ??= status.State.Servers
            .Where(server => server.IsVoter && server.Id != status.Leader && status.Lags.ContainsKey(server.Id))
            .MinBy(server => status.Lags[server.Id])?.Id;
        if (id is null)
            return Rejected(status, ErrorCode.BadArguments, "no other voter responds");
        var result = await ExecuteAsync(new Command(CommandKind.Transfer) { ServerId = id.Value }, cancellationToken);
        // The new leader responds when a majority has answered it. Its response would show the other servers as down.
        for (int poll = 0; poll < MaxFollowerPolls && result.Error == ErrorCode.Ok && LacksFollower(); poll++)
        {
            await Task.Delay(_poll, cancellationToken);
            if (await ReadAsync(cancellationToken) is { Error: ErrorCode.Ok } later)
                result = later;
        }
        return result;

        bool LacksFollower() => status.Lags.Keys.Except(result.Lags.Keys).Any();
    }

    /// <summary>Creates the result of a command that the leader has not answered, with this server's own state.</summary>
    public CommandResult Failed(ErrorCode error, string reason) => gate.Read(member => new CommandResult(
        error, reason, Leader: -1, member.Log.Committed.LastZxid, member.Log.CommittedState!, new Dictionary<int, long>(),
        new Dictionary<int, long>()));

    private static bool IsParticipant(EnsembleServer server) => server.Role == SiloRole.Participant;

    private static IEnumerable<(int, string, SiloRole, string?)> Listed(EnsembleState state) =>
        state.Servers.Select(static server => (server.Id, server.Address, server.Role, (string?)server.ListedAddress));

    private static CommandResult Rejected(CommandResult status, ErrorCode error, string reason) =>
        status with { Error = error, Reason = reason };

    private string? FindMistake(EnsembleState current, IReadOnlyList<EnsembleServer> joining, List<int> removed)
    {
        if (!isEncrypted && joining.FirstOrDefault(static server => !server.IsLoopback && !server.IsWildcard) is { } remote)
            return $"server {remote.Id} is on another machine, which needs --ensemble-secret-file or --silo-tls on all servers";
        var staying = current.Servers.Where(server => !removed.Contains(server.Id) && joining.All(other => other.Id != server.Id));
        return staying.Concat(joining).Any(IsParticipant) ? null : "an ensemble needs at least one participant";
    }

    private Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancellationToken) =>
        gate.Call(member => member.ExecuteAsync(command)).WaitAsync(cancellationToken);
}
