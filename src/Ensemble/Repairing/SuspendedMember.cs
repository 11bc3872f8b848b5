using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;

namespace Coordination.Ensemble.Repairing;

/// <summary>Stands in for a member whose folder cannot be read, or whose log cannot be used, as a state machine. It neither votes
/// nor confirms rows, and only exchanges reports.</summary>
/// <remarks>Calls must not overlap.</remarks>
/// <param name="isReadError">False if the log is damaged or incomplete.</param>
/// <param name="elections">For how many election timeouts the folder was unreadable shortly before.</param>
internal sealed class SuspendedMember(
    MemberId id, IPeers peers, SuspendedScreen screen, RepairOptions repair, bool isReadError, int elections = 0)
{
    private const int MaxElectionsBetweenAttempts = 16;

    private bool _isRemoved;

    public SuspendedScreen Screen => screen;

    /// <summary>For how many election timeouts the member has been suspended.</summary>
    public int Elections { get; private set; } = elections;

    /// <summary>Whether the folder must be given up; after a read error, only if the next attempt to read it fails.</summary>
    public bool GivesUp =>
        isReadError ? Rules.GivesUpUnreadableFolder(Elections, _isRemoved) : Rules.GivesUpUnusableLog(_isRemoved);

    private RepairRules Rules => repair.Rules;

    private bool AsksForReplacement => isReadError ? Rules.AreReadErrorsLasting(Elections) : Rules.ReportsUnusableLog;

    /// <summary>Reports that an election timeout has passed.</summary>
    /// <returns>Whether the next attempt to end the suspension is due. After a read error, the pauses double up to a limit. An
    /// unusable log is not opened again before a restart: while its files are being copied back, it could open without its last
    /// rows.</returns>
    public bool Tick()
    {
        Elections++;
        return isReadError ? int.IsPow2(Elections) || Elections % MaxElectionsBetweenAttempts == 0 : GivesUp;
    }

    public void Receive(Message message)
    {
        if (message is Probe probe)
        {
            // The id of the ensemble is in the log. Without it, no leader admits this folder, and no server founds an ensemble.
            var report = new FolderReport(FolderKind.Member, "", "", Guid.Empty, Version: 0, ListedFolder: null)
            {
                Damage = AsksForReplacement ? Damage.Log : Damage.None,
            };
            var header = new Header(id, probe.From, 0);
            peers.Send(new ProbeResponse(header, probe.Number, report));
            // Two suspended members never begin this exchange.
            peers.Send(new Probe(header, Number: 0));
        }
        else if (message is ProbeResponse { Report: { Kind: FolderKind.Member, ListedFolder: { } listed } report } response)
        {
            screen.Receive(response);
            bool admitsEmptyFolder = listed == 0 || repair.AutoReplace || repair.FormerFolders.Contains(listed);
            // The list of a member without a leader can be older than the admission of this folder.
            _isRemoved = listed != id.Folder && report.HasLeader && Rules.ProvesRemoval(admitsEmptyFolder);
        }
    }
}
