using Coordination.Ensemble.Switching;

namespace Coordination.Simulation.Tests.Switching;

/// <summary>A machine with ZooKeeper's folder and the silo's folder, on which the two programs can run.</summary>
internal sealed class SwitchedServer(int id)
{
    public int Id { get; } = id;

    public bool RunsZooKeeper { get; set; }

    /// <summary>The zxids in ZooKeeper's folder.</summary>
    public List<long> Log { get; set; } = [];

    public long LastZxid => Log.LastOrDefault();

    public long Epoch { get; set; }

    /// <summary>Whether ZooKeeper's folder was lost. The operator then does not start ZooKeeper there.</summary>
    public bool IsWiped { get; set; }

    public bool HasLogs { get; set; } = true;

    /// <summary>Whether an earlier log is missing or damaged. The last transactions can still be read.</summary>
    public bool HasGap { get; set; }

    /// <summary>The id in ZooKeeper's folder.</summary>
    public int StoredId { get; set; } = id;

    /// <summary>The voters that ZooKeeper's folder shows; empty if its snapshot is too old for that.</summary>
    public int[] StoredVoters { get; set; } = [];

    public bool IsLocked { get; set; }

    /// <summary>The record in ZooKeeper's folder; null if there is none.</summary>
    public SwitchState? Record { get; set; }

    /// <summary>The state in the silo's folder, if it joins without locking ZooKeeper's.</summary>
    public SwitchState? LateJoin { get; set; }

    public SwitchState? State => LateJoin ?? Record;

    public SwitchStage Stage => Record?.Stage ?? SwitchStage.Waiting;

    /// <summary>The voters in its configuration.</summary>
    public int[] Voters { get; set; } = [];

    /// <summary>What its silo does; null if none runs.</summary>
    public SwitchStart? Silo { get; set; }

    public bool HasRunSilo { get; set; }

    /// <summary>Null unless the silo takes part in the switch.</summary>
    public SwitchMember? Member { get; set; }

    /// <summary>The state for which the silo has checked the folder, and that it stores next.</summary>
    public SwitchState? Checked { get; set; }

    /// <summary>The last zxid in ZooKeeper's folder when the silo last had a reason to check it.</summary>
    public long CheckedZxid { get; set; }

    /// <summary>The id of the silo's folder.</summary>
    public long Folder { get; set; } = 1;

    /// <summary>The zxids of ZooKeeper in the silo's folder; null if that is empty.</summary>
    public List<long>? Imported { get; set; }

    /// <summary>The ensemble to which the silo's folder belongs.</summary>
    public SiloEnsemble? Ensemble { get; set; }

    public SiloData Data => Ensemble is not null ? SiloData.Member : Imported is not null ? SiloData.Imported : SiloData.None;

    public void StopSilo() => (Silo, Member, Checked) = (null, null, null);

    public void Stop()
    {
        RunsZooKeeper = false;
        StopSilo();
    }

    public void LoseSiloFolder() => (Folder, Imported, Ensemble, LateJoin) = (Folder + 2, null, null, null);
}
