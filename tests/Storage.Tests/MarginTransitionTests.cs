using Coordination.Storage.Disks;
using Coordination.Storage.Margins;

namespace Coordination.Storage.Tests;

/// <summary>The transitions of the margin, under random events of the appender, the disk monitor and the cleanup.</summary>
public sealed class MarginTransitionTests
{
    private const long Megabyte = 1 << 20;
    private const long Volume = 1024 * Megabyte;

    [Fact]
    public void Measurement_from_before_a_probe_does_not_erase_its_proof()
    {
        var old = MarginRules.AfterSuccessfulProbe(new MarginState(), capacity: 100 * Megabyte);
        var late = new SpaceMeasurement(old.Evidence, new DiskSpace(Volume, Megabyte, 0), Files: 300 * Megabyte);
        var proven = MarginRules.AfterSuccessfulProbe(old, capacity: 200 * Megabyte);

        Assert.Equal(SpaceEvidence.Reported, MarginRules.AfterMeasurement(old, late).Evidence);
        Assert.Same(proven, MarginRules.AfterMeasurement(proven, late));
    }

    // The margin is 32 MB. The sizes are in kB.
    [Theory]
    [InlineData(false, 20_000, 3_000, 0, "None")]
    [InlineData(false, 20_000, 9_000, 0, "Saved")]
    [InlineData(false, 20_000, 0, 100_000, "None")]
    [InlineData(true, 20_000, 20, 20, "None")]
    [InlineData(true, 20_000, 100_000, 7_000, "Saved")]
    [InlineData(true, 20_000, 0, 9_000, "All")]
    [InlineData(true, 0, 900, 7_000, "None")]
    [InlineData(true, 0, 1_100, 7_000, "Saved")]
    public void Trim_destroys_rows_only_for_a_gain_that_matters(
        bool isTrimmingAll, long available, long saved, long unsaved, string scope)
    {
        var state = new MarginState
        {
            Space = new DiskSpace(Volume, available << 10, 0),
            Phase = isTrimmingAll ? CleanupPhase.TrimmingAll : CleanupPhase.Running,
        };
        Assert.Equal(Enum.Parse<TrimScope>(scope), MarginRules.ChooseTrim(state, saved << 10, unsaved << 10));
    }

    [Theory]
    [InlineData(200)]
    [InlineData(10_000)]
    [InlineData(1_000_000)]
    public void Backup_leaves_the_margin_and_causes_no_early_trim(long megabytes)
    {
        var space = new DiskSpace(megabytes * Megabyte, 0, 0);
        Assert.Equal(space.Margin, MarginRules.FindRoomAfterBackup(space, hasDataFolder: false));
        Assert.False((space with { Available = MarginRules.FindRoomAfterBackup(space, hasDataFolder: true) }).IsAlmostFull);
    }

    [Fact]
    public void Random_events_keep_the_invariants_and_reach_every_state()
    {
        var reached = new HashSet<(CleanupPhase, Type, bool)>();
        for (int seed = 1; seed <= 200; seed++)
        {
            var history = new RandomHistory(seed);
            for (int step = 0; step < 500; step++)
            {
                history.Step();
                reached.Add((history.State.Phase, history.State.Evidence.GetType(), history.State.IsFull));
            }
            history.CheckRecovery();
        }
        // Four phases, three kinds of evidence, and a disk that is full or not.
        Assert.Equal(4 * 3 * 2, reached.Count);
    }

    private sealed class RandomHistory(int seed)
    {
        private readonly Random _random = new(seed);
        private readonly List<SpaceMeasurement> _inFlight = [];
        private long _now;

        public MarginState State { get; private set; } = new();

        public void Step()
        {
            _now++;
            var before = State;
            bool isCleaning = before.Phase >= CleanupPhase.Running;
            switch (_random.Next(7))
            {
                case 0:
                    _inFlight.Add(new SpaceMeasurement(before.Evidence, PickSpace(), PickBytes()));
                    break;
                case 1 when _inFlight.Count > 0:
                    CompleteMeasurement();
                    break;
                case 2:
                    State = MarginRules.AfterFailedWrite(before);
                    Check(State.Evidence is not SpaceEvidence.Proof, "a proof has outlived a failed write");
                    Check(MarginRules.NeedsCleanup(State), "a failed write needs no cleanup");
                    break;
                case 3:
                    State = MarginRules.AfterRequest(before, before.LastCleanup);
                    Check(State.Phase == (isCleaning ? before.Phase : CleanupPhase.Due), "a request is lost, or ends a cleanup");
                    break;
                case 4:
                    ContinueTransfer();
                    break;
                default:
                    State = isCleaning ? ContinueCleanup() : MarginRules.BeforeCleanup(before);
                    break;
            }
            Check(State.MaxLag >= MarginRules.MinStepBytes, "no append could continue");
            Check(before.IsFull || !State.IsFull || isCleaning, "the disk is full without a cleanup");
            Check(!before.HasFailedWrite || State.HasFailedWrite || isCleaning, "a failed write is forgotten");
            CheckYielding();
            CheckProbeDelay(before);
            int running = State.Phase >= CleanupPhase.Running ? 1 : 0;
            Check(State.BegunCleanups == (State.LastCleanup?.Number ?? 0) + running, "the phase contradicts the count");
        }

        // Whatever has happened, one cleanup on an empty disk ends all of it.
        public void CheckRecovery()
        {
            var state = MarginRules.BeforeExaminingFailure(MarginRules.BeforeCleanup(State));
            state = MarginRules.AfterSuccessfulProbe(state, capacity: 64 * Megabyte);
            state = MarginRules.AfterMeasurement(state, new SpaceMeasurement(state.Evidence, new DiskSpace(Volume, Volume, 0), 0));
            state = MarginRules.AfterCleanup(state, hasAdvanced: true, _now);
            Check(state.Evidence == SpaceEvidence.Reported && !MarginRules.NeedsCleanup(state), "an empty disk stays short");
        }

        private void ContinueTransfer()
        {
            if (_random.Next(2) == 0)
            {
                State = MarginRules.AfterTransferWaited(State);
                bool isNear = MarginRules.IsNearMargin(State.Space);
                Check(MarginRules.NeedsSpace(State.Space, State.Wanted) == isNear, "an ended transfer still costs history");
                return;
            }
            long bytes = PickBytes();
            State = MarginRules.WhileTransferWaits(State, bytes, State.LastCleanup);
            Check(State.Phase != CleanupPhase.Idle, "a transfer waits for no cleanup");
            bool isServed = MarginRules.HasRoomForTransfer(State, bytes) || MarginRules.NeedsSpace(State.Space, State.Wanted);
            Check(isServed, "the cleanup would free nothing for a transfer");
        }

        private void CheckYielding()
        {
            var (saved, unsaved) = (PickBytes() / 4, PickBytes() / 4);
            var scope = MarginRules.ChooseTrim(State, saved, unsaved);
            Check(scope != TrimScope.Saved || saved >= Megabyte, "history goes for nothing");
            Check(scope != TrimScope.None || saved < 16 * Megabyte, "a large history does not yield");
            Check(scope != TrimScope.All || unsaved >= State.Space.Margin / 4, "a backup breaks for a small gain");
            Check(scope != TrimScope.All || State.Phase == CleanupPhase.TrimmingAll, "a backup breaks before the last step");
            bool isConfirmed = State is { HaveFiguresChanged: true, FailedProbe: not null };
            Check(isConfirmed || MarginRules.NeedsProbe(State), "unconfirmed figures are believed");
            Check(State.Evidence != SpaceEvidence.Quota || MarginRules.NeedsProbe(State), "no probe would end a quota");
        }

        private void CheckProbeDelay(MarginState before)
        {
            var (earlier, delay) = (MarginRules.FindProbeDelay(before), MarginRules.FindProbeDelay(State));
            Check(delay.TotalSeconds is >= 2 and <= 10, "probes follow at once, or writes stay rejected for too long");
            Check(State.FailedProbe is null ? delay.TotalSeconds == 2 : delay >= earlier, "the delay ignores the last probe");
            var lasting = Enumerable.Range(0, 6).Aggregate(State, (state, _) => MarginRules.AfterFailedProbe(state, _now));
            Check(MarginRules.FindProbeDelay(lasting).TotalSeconds == 10, "probes do not back off");
            bool isProbed = MarginRules.NeedsProbeOfFailure(State, State.Space);
            Check(State.Evidence != SpaceEvidence.Quota || !isProbed, "each failed write probes a known quota");
        }

        private void CompleteMeasurement()
        {
            int index = _random.Next(_inFlight.Count);
            var measurement = _inFlight[index];
            _inFlight.RemoveAt(index);
            var before = State;
            State = MarginRules.AfterMeasurement(before, measurement);
            if (measurement.Evidence != before.Evidence)
            {
                Check(State == before, "an outdated measurement has an effect");
                return;
            }
            bool isQuota = before.Evidence == SpaceEvidence.Quota;
            Check(isQuota == (State.Evidence == SpaceEvidence.Quota), "a measurement has begun or ended a quota");
            Check(isQuota || State.Space.Available >= measurement.Reported.Available, "a proof has reduced the room");
            Check(!State.IsFull || State.Space.Available < 2 * State.Space.Margin, "a disk with room stays full");
        }

        private MarginState ContinueCleanup() => _random.Next(7) switch
        {
            0 => MarginRules.BeforeExaminingFailure(State),
            1 => MarginRules.AfterConfirmedFailure(State, PickSpace(), _now),
            2 => MarginRules.AfterFailedProbe(State, _now),
            3 => MarginRules.AfterSuccessfulProbe(State, PickBytes()),
            4 => MarginRules.BeforeTrimmingAll(State),
            5 => MarginRules.AfterFutileCleanup(State),
            _ => MarginRules.AfterCleanup(State, hasAdvanced: _random.Next(2) == 0, _now),
        };

        private long PickBytes() => _random.NextInt64(1L << _random.Next(20, 31));

        private DiskSpace PickSpace() => new(_random.Next(10) == 0 ? 0 : Volume, PickBytes(), PickBytes());

        private void Check(bool condition, string violation) =>
            Assert.True(condition, condition ? "" : $"seed {seed}, step {_now}: {violation}: {State}");
    }
}
