using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Engine;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Switching;

namespace Coordination.Simulation.Tests.Switching;

/// <summary>The switch in place, under faults. COORDINATION_SWITCH_SEED repeats one run.</summary>
public sealed class SwitchTests(ITestOutputHelper output)
{
    private const string SeedVariable = "COORDINATION_SWITCH_SEED";
    private const string BlocksUnlocked = $"{nameof(SwitchRules.MayJoinWithFiles)} without proof";
    private const int MaxSeedOfMutation = 3000;

    [Fact]
    public void Switch_loses_no_write_and_leaves_one_service() =>
        PlaySeeds(300, nameof(Switch_loses_no_write_and_leaves_one_service));

    [Fact]
    [Trait("Length", "long")]
    public void Switch_is_safe_with_many_seeds() => PlaySeeds(4000, nameof(Switch_is_safe_with_many_seeds));

    [Theory]
    [InlineData(nameof(SwitchRules.MayLock), "rollback")]
    [InlineData(nameof(SwitchRules.Counts), "lost write", 114)]
    [InlineData(nameof(SwitchRules.CountsWithoutLogs), "lost write", 219)]
    [InlineData(nameof(SwitchRules.IsOwnFolder), "lost write", 707)]
    [InlineData(nameof(SwitchRules.MayServeAlone), "minority")]
    [InlineData(nameof(SwitchRules.ListsAllVoters), "rollback", 65)]
    [InlineData(nameof(SwitchRules.HoldsPorts), "two services", 358)]
    [InlineData(nameof(SwitchRules.HasLaterTransaction), "stale report", 50)]
    [InlineData(nameof(SwitchRules.ChecksUntilServed), "ignored proof", 916)]
    [InlineData(nameof(SwitchRules.MayJoin), "ignored proof", 326)]
    [InlineData(nameof(SwitchRules.MayJoinWithFiles), "ignored proof", 326)]
    [InlineData(BlocksUnlocked, "progress")]
    [InlineData(nameof(SwitchRules.MayImportByHand), "outdated")]
    [InlineData(nameof(SwitchRules.AgreesOnVoters), "rollback", 98)]
    [InlineData(nameof(SwitchRules.CountsFor), "lost write", 61)]
    [InlineData(nameof(SwitchRules.IsMoreRecent), "lost write")]
    [InlineData(nameof(SwitchRules.IsFree), "two imports")]
    [InlineData(nameof(SwitchRules.MayImport), "two imports")]
    [InlineData(nameof(SwitchRules.ChecksLock), "stale report")]
    [InlineData(nameof(SwitchRules.MayUnlock), "two imports", 335)]
    [InlineData(nameof(SwitchRules.IsUsed), "two services", 628)]
    [InlineData(nameof(SwitchRules.IgnoresOption), "progress")]
    [InlineData(nameof(SwitchRules.ForbidsEmptyEnsemble), "lost write", 877)]
    [InlineData(nameof(SwitchRules.ListAbsent), "minority")]
    [InlineData(nameof(SwitchRules.ExtraSessionTime), "two holders", 112)]
    [InlineData(nameof(SwitchRules.SkipsCheckForLaterWrites), "rejected")]
    [InlineData(nameof(SwitchRules.HasOutlivedSwitch), "false alarm", 79)]
    public void Simulation_detects_a_broken_rule(string rule, string finding, int knownSeed = 1) => output.WriteLine(
        Seeds.Find(finding, MaxSeedOfMutation, seed => SwitchRun.Play(seed, new BrokenRules(rule)).Failure, knownSeed));

    [Theory]
    [InlineData(3, 9, false)]
    [InlineData(4, 0, false)]
    [InlineData(4, 1, true)]
    public void Late_folder_is_reported_for_a_transaction_of_a_later_epoch(int epoch, int counter, bool isReported)
    {
        var folder = new SwitchState(SwitchStage.Used, "1, 2, 3")
        {
            Zxid = Zxid.FirstOf(epoch) + counter,
            Origin = new SwitchOrigin(Zxid.FirstOf(2) + 5, Epoch: 3, ExtraSessionMilliseconds: 0),
        };
        Assert.Equal(isReported, new SwitchRules().HasOutlivedSwitch(folder));
    }

    [Fact]
    public void Silo_asks_for_a_further_server_only_while_it_lacks_a_majority()
    {
        var link = new Link();
        var first = link.Start(SwitchStage.Locked);
        first.Tick();
        Assert.Contains("Replace the next one", first.Explain());

        link.Start(SwitchStage.Waiting);
        first.Tick();

        Assert.StartsWith("the silos choose the most recent folder", first.Explain());
    }

    private static void PlaySeeds(int count, string test)
    {
        int[] seeds = Seeds.Number(SeedVariable) is { } only ? [only] : [.. Enumerable.Range(1, count)];
        int served = 0;
        foreach (int seed in seeds)
        {
            var (run, failure) = SwitchRun.Play(seed, new SwitchRules());
            if (failure is not null)
                Seeds.Fail(failure, run.Steps, Seeds.Command($"{SeedVariable}={seed}", typeof(SwitchTests), test));
            served += run.HasServed ? 1 : 0;
        }
        Assert.True(served >= seeds.Length / 2, $"only {served} runs have reached the silos' service");
    }

    /// <summary>Delivers each message at once, among the silos of three voters that have started.</summary>
    private sealed class Link : IPeers
    {
        private readonly List<SwitchMember> _members = [];

        public SwitchMember Start(SwitchStage stage)
        {
            var member = new SwitchMember(
                new MemberId(_members.Count + 1, Folder: 1), [.. Enumerable.Range(1, 3).Select(SwitchRun.LineOf)], "",
                extraSessionTime: 0, this, new SwitchRules(), new SwitchState(stage, "1, 2, 3"));
            _members.Add(member);
            return member;
        }

        public void Send(Message message) => _members.ElementAtOrDefault(message.Header.To.Server - 1)?.Receive(message);
    }

    private sealed class BrokenRules(string rule) : SwitchRules
    {
        public override bool ForbidsEmptyEnsemble => rule != nameof(ForbidsEmptyEnsemble);

        public override bool HoldsPorts => rule != nameof(HoldsPorts);

        public override bool MayLock(int silos, int voters) => rule == nameof(MayLock) || base.MayLock(silos, voters);

        public override bool Counts(bool isIntact, long currentEpoch, int voters) =>
            rule == nameof(Counts) || base.Counts(isIntact, currentEpoch, voters);

        public override bool CountsWithoutLogs(bool isConfirmed) =>
            rule == nameof(CountsWithoutLogs) || base.CountsWithoutLogs(isConfirmed);

        public override bool IsOwnFolder(long? storedId, long? configuredId) =>
            rule == nameof(IsOwnFolder) || base.IsOwnFolder(storedId, configuredId);

        public override bool MayServeAlone(long? id, long? listedId, long confirmedId) =>
            (rule == nameof(MayServeAlone) && confirmedId >= 0) || base.MayServeAlone(id, listedId, confirmedId);

        public override bool ListsAllVoters(IEnumerable<long> configured, IEnumerable<long> stored) =>
            rule == nameof(ListsAllVoters) || base.ListsAllVoters(configured, stored);

        public override bool HasLaterTransaction(SwitchState folder, long lastZxid) => rule == nameof(HasLaterTransaction)
            ? Zxid.EpochOf(lastZxid) > folder.Epoch
            : base.HasLaterTransaction(folder, lastZxid);

        public override bool ChecksUntilServed(SwitchState folder) =>
            rule != nameof(ChecksUntilServed) && base.ChecksUntilServed(folder);

        public override bool MayJoin(SwitchState folder) => rule == nameof(MayJoin) || base.MayJoin(folder);

        public override bool MayJoinWithFiles(SwitchState folder, long lastTransaction) => rule switch
        {
            nameof(MayJoinWithFiles) => true,
            BlocksUnlocked when folder is { Lock: 0, AwaitsService: true } => false,
            _ => base.MayJoinWithFiles(folder, lastTransaction),
        };

        public override bool MayImportByHand(SwitchStage stage) =>
            (rule == nameof(MayImportByHand) && stage == SwitchStage.Used) || base.MayImportByHand(stage);

        public override bool AgreesOnVoters(string own, string other) => rule == nameof(AgreesOnVoters) || own == other;

        public override bool CountsFor(SwitchState folder, long lockId) =>
            rule == nameof(CountsFor) || base.CountsFor(folder, lockId);

        public override bool IsMoreRecent(SwitchState one, int oneServer, SwitchState other, int otherServer) =>
            rule == nameof(IsMoreRecent) && one.Epoch != other.Epoch
                ? one.Epoch > other.Epoch
                : base.IsMoreRecent(one, oneServer, other, otherServer);

        public override bool IsFree(SwitchStage stage) => rule == nameof(IsFree) || base.IsFree(stage);

        public override bool MayImport(int folders, int voters) =>
            base.MayImport(rule == nameof(MayImport) ? folders + 1 : folders, voters);

        public override bool ChecksLock(SwitchStage stage) => rule != nameof(ChecksLock) && base.ChecksLock(stage);

        public override bool MayUnlock(SwitchStage stage) =>
            base.MayUnlock(stage) || (rule == nameof(MayUnlock) && stage == SwitchStage.Promised);

        public override bool IsUsed(SwitchStage stage) => rule != nameof(IsUsed) && base.IsUsed(stage);

        public override bool IgnoresOption(SiloData data) =>
            rule == nameof(IgnoresOption) ? data != SiloData.None : base.IgnoresOption(data);

        public override EnsembleServer ListAbsent(EnsembleServer server) =>
            rule == nameof(ListAbsent) ? server : base.ListAbsent(server);

        public override long ExtraSessionTime(int syncLimit, long tickTime) =>
            rule == nameof(ExtraSessionTime) ? 0 : base.ExtraSessionTime(syncLimit, tickTime);

        public override bool SkipsCheckForLaterWrites(SwitchState folder, long? importedZxid) =>
            rule != nameof(SkipsCheckForLaterWrites) && base.SkipsCheckForLaterWrites(folder, importedZxid);

        public override bool HasOutlivedSwitch(SwitchState folder) =>
            rule == nameof(HasOutlivedSwitch) ? folder.Zxid > folder.Origin?.Zxid : base.HasOutlivedSwitch(folder);
    }
}
