using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Repairing;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;
using Coordination.Server.Forwarding;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>A server with its member, its disk and its own clock. It can crash, pause and lose its data.</summary>
internal sealed class SimulatedServer(EnsembleServer address, IReadOnlyList<EnsembleServer> founders, World world, Network network)
    : IMemberDisk, IPeers
{
    private readonly int _tickLength = 400 / world.TicksPerElection;
    private readonly double _drift = 0.7 + (0.6 * world.Random.NextDouble());
    private readonly List<(Task Task, Action Then)> _waiting = [];
    private readonly Queue<FolderWrite> _unflushed = [];
    private long _diskBusyUntil;
    private long _diskFullUntil;
    private long _pausedUntil;
    private long _unreadableUntil;
    private bool _lacksFiles;
    private int _siloRuns;

    public EnsembleServer Address => address;

    /// <summary>Its <c>--ensemble</c>.</summary>
    public IReadOnlyList<EnsembleServer> Options => [.. founders.Union([address])];

    /// <summary>The host at which the others reach it.</summary>
    public string PublicHost { get; set; } = address.Host;

    public MemberId Id { get; private set; } = new(address.Id, 1);

    public SimulatedDisk Disk { get; private set; } = new();

    /// <summary>Null while the server is down.</summary>
    public Member? Member { get; private set; }

    /// <summary>Runs in place of the member while the folder cannot be read, or lacks files.</summary>
    public SuspendedMember? Suspended { get; private set; }

    /// <summary>That of the member or of the suspended one; null while the server is down.</summary>
    public IPeerScreen? Screen => (IPeerScreen?)Member?.Screen ?? Suspended?.Screen;

    /// <summary>Null while the silo loads its tree.</summary>
    public SimulatedWriter? Writer { get; private set; }

    /// <summary>The requests that the next silo forwards again; see <see cref="Mutation.ForwardsAfterGap"/>.</summary>
    public List<SimulatedWrite> Carried { get; } = [];

    /// <summary>Whether loading the tree takes longer than the run.</summary>
    public bool NeverLoads { get; set; }

    /// <summary>The milliseconds that each flush takes longer.</summary>
    public int FlushDelay { get; set; }

    public int Priority { get; set; }

    public WriteSettings Settings { get; set; } = new(HasRoomToGrow: true, IsTimeToLiveEnabled: true);

    /// <summary>The last position that was compared with the other members.</summary>
    public long Checked { get; set; }

    public RepairOptions Repair { get; set; } = new() { Rules = world.Mutation.Repair, CopyRules = world.Mutation.Copies };

    public Damage Damage { get; private set; }

    /// <summary>Whether the server is expected to have another history than the checker. It has no silo then.</summary>
    public bool IsUnchecked { get; set; }

    /// <summary>Whether the server may find out that its folder is an older copy.</summary>
    public bool IsRestored { get; private set; }

    public bool Knows(SimulatedServer other) =>
        founders.Contains(other.Address) || Member?.Log.LatestState?.Find(other.Id.Server) is not null;

    public void Start()
    {
        if (Member is not null || Suspended is not null)
            return;
        if (_unreadableUntil > world.Clock.Now || _lacksFiles)
        {
            world.Trace($"{Id} is suspended");
            var screen = new SuspendedScreen(address, Options, Repair.CopyRules);
            TickSuspended(Suspended = new SuspendedMember(Id, this, screen, Repair, isReadError: !_lacksFiles));
            network.Connect(this);
            return;
        }
        world.Trace($"{Id} starts");
        var options = new MemberOptions
        {
            Servers = Options,
            ClientAddress = $"client{address.Id}:2181",
            AssumedHost = $"container{address.Id}",
            Seed = world.Random.NextInt64(),
            Time = world,
            ElectionTimeout = world.TicksPerElection,
            TickLength = TimeSpan.FromMilliseconds(_tickLength),
            DiskTimeout = TimeSpan.FromMilliseconds(world.DiskTimeout),
            Priority = Priority,
            IsServing = () => Writer is not null || !world.HasWriters,
            MaxCachedBytes = 2000,
            MaxCounter = world.MaxCounter
                ?? (world.IsQuiet ? uint.MaxValue : world.HasWriters ? world.Any([200u, 1000u, 1_000_000u]) : 60),
            Rules = world.Mutation.Rules,
            StoreRules = world.Mutation.StoreRules,
        };
        Member = new Member(Disk.Load(Id), options, this, this, Repair);
        Member.ReportDamage(Damage);
        network.Connect(this);
        _diskBusyUntil = 0;
        Tick();
        if (!IsUnchecked)
            new SimulatedSilo(this, world).Start();
        RestartSilo(world.Random.Next(world.Chance(0.2) ? 1_500 : 50));
    }

    /// <summary>Ends the silo, and starts another after some time. The member continues.</summary>
    public void RestartSilo(long delay)
    {
        Writer?.Dispose();
        Writer = null;
        int run = ++_siloRuns;
        if (!world.HasWriters || NeverLoads)
            return;
        After(delay, member =>
        {
            var read = member.ReadTailAsync();
            When(read, () =>
            {
                if (read.Exception is null && run == _siloRuns && read.Result.Position <= world.Checker.Commit)
                    Writer = new SimulatedWriter(this, member, read.Result, world);
                else if (run == _siloRuns)
                    RestartSilo(100);
            });
        });
    }

    /// <param name="closesConnections">Whether the others notice it, as after a kill. They do not after a power failure.</param>
    public void Crash(bool closesConnections)
    {
        world.Trace($"{Id} crashes");
        (Member, Suspended) = (null, null);
        RestartSilo(0);
        // The disk may have completed a write without a report.
        while (_unflushed.TryDequeue(out var write) && world.Chance(0.5))
            Disk.Write(write);
        _unflushed.Clear();
        _waiting.Clear();
        if (closesConnections)
            network.Disconnect(this);
    }

    public void LoseDisk()
    {
        Crash(closesConnections: true);
        world.Trace($"{Id} loses its disk");
        if (!world.Mutation.KeepsIdentity)
            Id = Id with { Folder = Id.Folder + 1 };
        (Disk, Checked, Damage, IsRestored) = (new SimulatedDisk(), 0, Damage.None, false);
        (_unreadableUntil, _lacksFiles) = (0, false);
        Repair = Repair with { FormerFolders = [] };
    }

    /// <summary>Sets the files aside, as after the end of a folder id.</summary>
    public void GiveUp()
    {
        long[] former = [.. Repair.FormerFolders, Id.Folder];
        LoseDisk();
        Repair = Repair with { FormerFolders = former };
    }

    /// <summary>Replaces the folder of the stopped server by an older copy.</summary>
    public void Restore(SimulatedDisk copy) => (Disk, Checked, IsRestored) = (copy, 0, true);

    /// <summary>Gives the stopped server another folder.</summary>
    public void Mount(long folder, SimulatedDisk disk) => (Id, Disk, Checked) = (Id with { Folder = folder }, disk, 0);

    public void Spoil(Damage files) => SetDamage(Damage | files);

    public void Restore(Damage files) => SetDamage(Damage & ~files);

    /// <summary>Advances the checkpoint as far as possible, and deletes the rows before it, except the last ones.</summary>
    public void Trim(int kept)
    {
        var (rules, stored) = (world.Mutation.StoreRules, Disk.State.Commit);
        long applied = Math.Max(Member?.Node.CommitIndex ?? 0, stored);
        Disk.Checkpoint = rules.CanCheckpoint(applied, stored) ? applied : stored;
        Disk.Trim(rules.FindFirstKept(applied, stored) - kept);
    }

    public void Pause(long duration) => _pausedUntil = world.Clock.Now + duration;

    public void StallDisk(long duration) => _diskBusyUntil = world.Clock.Now + duration;

    public void FillDisk(long duration) => _diskFullUntil = world.Clock.Now + duration;

    /// <summary>Makes reads of the present files fail, which stops the member.</summary>
    public void FailReads(long duration)
    {
        _unreadableUntil = world.Clock.Now + duration;
        Crash(closesConnections: true);
        Start();
    }

    /// <summary>Starts the server again without a file that its log needs.</summary>
    public void StartWithoutFiles()
    {
        _lacksFiles = true;
        Crash(closesConnections: true);
        Start();
    }

    /// <summary>Starts the server again with all its files, unless it has given them up.</summary>
    public void ReturnFiles()
    {
        if (!_lacksFiles)
            return;
        _lacksFiles = false;
        Crash(closesConnections: true);
        // The others notice the closed connections first.
        world.Clock.After(50, Start);
    }

    public void Resume() => _pausedUntil = _diskFullUntil = _unreadableUntil = 0;

    /// <summary>Calls the member after a delay, unless it has crashed by then.</summary>
    public void After(long delay, Action<Member> action)
    {
        if (Member is { } member)
            world.Clock.After(delay, () => Call(member, action));
    }

    /// <summary>Calls an action when a request of the member has ended.</summary>
    public void When(Task request, Action then) => _waiting.Add((request, then));

    public void BeginWrite(FolderWrite write)
    {
        world.Checker.Ledger.Written(write.Previous, write.Rows);
        if (_diskFullUntil > world.Clock.Now)
        {
            After(0, _ => Crash(closesConnections: true));
            world.Clock.At(_diskFullUntil, Start);
            return;
        }
        _unflushed.Enqueue(write);
        int duration = world.HasFaults && world.Chance(0.02) ? world.Random.Next(400) : world.Random.Next(4);
        _diskBusyUntil = Math.Max(_diskBusyUntil, world.Clock.Now) + duration + FlushDelay;
        After(_diskBusyUntil - world.Clock.Now, member =>
        {
            Disk.Write(_unflushed.Dequeue());
            if (write.Checkpoint is not null)
                Restore(Damage);
            if (!world.Mutation.CompletesEarly)
                member.CompleteWrite();
        });
        if (world.Mutation.CompletesEarly)
            After(0, static member => member.CompleteWrite());
    }

    public LogTail? FindTail(long position) => Disk.FindTail(position);

    public IReadOnlyList<LogRow> Read(LogTail after, long through, int maxBytes) => Disk.Read(after, through);

    public bool IsConnected(MemberId peer) => network.IsConnected(this, peer);

    public void Disconnect(MemberId peer) => network.Reject(this, peer);

    public void Send(Message message)
    {
        if (!world.Mutation.NotifiesBeforeFlush && message is AppendRequest { Entries.Count: 0 } && _unflushed.Count > 0)
            After(_diskBusyUntil - world.Clock.Now, _ => network.Send(this, message));
        else if (world.Mutation.VotesWithoutCheckpoint || message is not VoteResponse || !Damage.HasFlag(Damage.Checkpoint))
            network.Send(this, message);
    }

    private void SetDamage(Damage damage)
    {
        if (damage == Damage)
            return;
        world.Trace($"{Id} has the damage {damage}");
        Damage = damage;
        After(0, member => member.ReportDamage(Damage));
    }

    private void Call(Member member, Action<Member> action)
    {
        if (Member != member)
            return;
        if (_pausedUntil > world.Clock.Now)
        {
            After(_pausedUntil - world.Clock.Now, action);
            return;
        }
        try
        {
            action(member);
        }
        catch (LogCorruptException failure)
        {
            if (!IsRestored && !member.Damage.HasFlag(Damage.Log))
                throw new SimulationFailure($"false alarm: {Id} gives up an intact folder: {failure.Message}");
            if (!member.HasGivenUpId)
                throw new SimulationFailure($"identity: {Id} would continue with its id after a restart: {failure.Message}");
            GiveUp();
            world.Clock.After(world.Random.Next(200), Start);
            return;
        }
        if (Member == member && !IsUnchecked)
            world.Checker.Check(this, member);
        if (member.HasNews)
            Writer?.Wake();
        while (_waiting.FindIndex(static waiting => waiting.Task.IsCompleted) is >= 0 and var index)
        {
            var then = _waiting[index].Then;
            _waiting.RemoveAt(index);
            then();
        }
    }

    private void TickSuspended(SuspendedMember suspended) => world.Clock.After(_tickLength * world.TicksPerElection, () =>
    {
        if (Suspended != suspended)
            return;
        bool isReadable = !_lacksFiles && _unreadableUntil <= world.Clock.Now;
        if (!suspended.Tick() || !(isReadable || suspended.GivesUp))
        {
            TickSuspended(suspended);
            return;
        }
        if (isReadable)
            Crash(closesConnections: true);
        else
            GiveUp();
        // The others notice the closed connections first.
        world.Clock.After(50, Start);
    });

    private void Tick() => After((long)(_tickLength * _drift) + world.Random.Next(-4, 5), member =>
    {
        member.Tick();
        Tick();
    });
}
