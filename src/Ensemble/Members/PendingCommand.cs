using Coordination.Protocol;
using Coordination.Ensemble.Messages;
using Coordination.Storage;

namespace Coordination.Ensemble.Members;

/// <summary>Has the leader execute a command. It is repeated while another change is in progress.</summary>
/// <remarks>A leader executes each repetition by itself, and the repetitions can reach different leaders. So an error in one
/// response says nothing about the others: an earlier one can have been applied although its response was lost, and a later one can
/// still be on its way. An operator's command therefore ends with an error only if every repetition was answered with one.
/// Otherwise its outcome is reported as unknown.</remarks>
internal sealed class PendingCommand(RaftDriver raft, Command command) : LeaderRequest<CommandResult>(raft)
{
    // A success, if any repetition had one; otherwise the last response.
    private CommandResult? _response;
    private int _unanswered;

    private bool IsBusy => _response is { Error: ErrorCode.ReconfigInProgress };

    // The errors of a silo's own commands describe the table of silos, which is the same whichever repetition has changed it.
    private bool IsOfSilo => command.Kind
        is CommandKind.Read or CommandKind.Register or CommandKind.Heartbeat or CommandKind.Leave or CommandKind.DeclareDead;

    // A leader that has begun a transfer responds that it is busy, and the transfer can complete afterwards.
    private bool MayBeApplied => !IsOfSilo && (_unanswered > 0 || (IsBusy && command.Kind == CommandKind.Transfer));

    public void Receive(CommandResult response)
    {
        _unanswered--;
        if (_response is not { Error: ErrorCode.Ok })
            _response = response;
    }

    public override bool Advance()
    {
        if (_response is { Error: ErrorCode.Ok })
            return End(_response);
        if (_response is not null && !MayBeApplied && (!IsBusy || IsOverdue))
            return End(_response);
        if (IsOverdue)
            return End(_response is null ? Unavailable() : Unknown(_response));
        // After a rejection, it only waits for the remaining responses.
        if ((_response is null || IsBusy) && TakeAttempt())
        {
            _unanswered++;
            Raft.Send(new CommandRequest(Raft.ToLeader, Number, command));
        }
        return false;
    }

    private static LogUnavailableException Unknown(CommandResult last) =>
        new($"the leader has not completed the command in time. Its last response was: {last.Reason}");
}
