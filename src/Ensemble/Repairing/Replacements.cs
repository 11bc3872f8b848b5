using Coordination.Consensus;
using Coordination.Ensemble.Leading;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Servers;
using Coordination.Storage;

namespace Coordination.Ensemble.Repairing;

/// <summary>Lets the leader do what <c>replace</c> does, for a server whose report asks for it.</summary>
/// <remarks>It only removes the old folder from the list. That row is a change of the members, so it is committed before
/// <see cref="ServerChanges"/> can admit the new folder with the next one. From then on no majority counts the old id, whatever
/// becomes of its files.</remarks>
internal sealed class Replacements(RaftDriver raft, Contacts contacts, PeerReports reports, RepairRules rules)
{
    private const int ElectionsPerTrial = 25;
    private const int ElectionsForNewFolder = 10;

    private readonly StateWriter _state = new(raft);
    private readonly long _since = raft.Now;
    // The server that waits until the disks of the other voters have flushed a row.
    private (MemberId From, long Position, long End)? _trial;
    // The server whose folder was removed last. It is disconnected while it sets its files aside.
    private (int Server, long End)? _removed;

    /// <inheritdoc cref="Receive"/>
    public void Tick(bool isLeaderIntact)
    {
        if (raft.Now > _trial?.End)
            _trial = null;
        // A leader that hands over regularly could otherwise receive each report while it is too new to act on it.
        if (raft.Now - _since == raft.Options.ContactTimeout + 1)
            reports.Current.ToList().ForEach(report => Receive(report, isLeaderIntact));
        if (_trial is { From: var from } && reports.Current.FirstOrDefault(each => each.From == from) is { } latest)
            Receive(latest, isLeaderIntact);
    }

    /// <param name="response">The report of another server.</param>
    /// <param name="isLeaderIntact">Whether this server could supply the data.</param>
    public void Receive(ProbeResponse response, bool isLeaderIntact)
    {
        // A new leader does not know yet which members respond.
        if (raft.Now - _since <= raft.Options.ContactTimeout || raft.Log.LastChange != 0
            || _state.Latest.Find(response.From.Server) is not { Folder: not 0 } server)
        {
            return;
        }
        var report = response.Report;
        bool isDue = response.From == server.Member
            ? report.Damage.HasFlag(Damage.Log) && isLeaderIntact
            : report.Kind is FolderKind.Empty or FolderKind.AwaitsImport or FolderKind.Joining
                && (report.AutoReplace || report.FormerFolders?.Contains(server.Folder) == true
                    || server.Folder == EnsembleServer.UnreplacedFolder)
                && rules.IsLost(contacts.IsActive(server.Member));
        if (!isDue || !CanSpare(server, position: 0))
            return;
        if (_trial is null)
        {
            // The same state again.
            if (_state.Write(_state.Latest with { }) == Outcome.Ok)
                _trial = (response.From, raft.Node.Last.Index, raft.Now + (ElectionsPerTrial * raft.Options.ElectionTimeout));
        }
        else if (_trial.Value.From == response.From && CanSpare(server, _trial.Value.Position)
            && _state.Write(_state.Latest.With(server with { Folder = 0, IsVoter = false })) == Outcome.Ok)
        {
            _trial = null;
            _removed = (server.Id, raft.Now + (ElectionsForNewFolder * raft.Options.ElectionTimeout));
        }
    }

    private bool CanSpare(EnsembleServer server, long position)
    {
        if (!server.IsVoter)
            return true;
        var members = raft.Node.Membership;
        int caughtUp = members.Voters.Count(voter => voter != server.Member && (voter == raft.Id
            ? rules.HasWorkingDisk(raft.Node.DurableCommitIndex, position)
            : contacts.HasCaughtUp(voter) && rules.HasWorkingDisk(raft.Node.Members[voter].Match, position)));
        return rules.HasMajorityWithout(caughtUp, members.Quorum) && rules.MayReplace(_state.Latest.Servers.Any(IsJoining));
    }

    // A server that does not run must not prevent repairs for ever.
    private bool IsJoining(EnsembleServer server) => server is { Role: SiloRole.Participant, IsVoter: false }
        && (reports.Current.Any(response => response.From.Server == server.Id)
            || (_removed?.Server == server.Id && raft.Now < _removed?.End));
}
