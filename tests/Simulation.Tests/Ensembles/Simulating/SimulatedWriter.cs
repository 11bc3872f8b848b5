using System.Diagnostics.Metrics;
using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Engine.Validation;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Rows;
using Coordination.Server;
using Coordination.Server.Forwarding;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Writing;
using Coordination.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>One run of a silo with the real write path on the real member: replica, pipeline, forwarder and the leader's
/// writer.</summary>
internal sealed class SimulatedWriter : ILeaderLink, IDisposable
{
    // The limit for one member, and a little for the others.
    private const int MaxWaitingBytes = 18 << 20;

    private static readonly CommitMetrics _metrics = new(new Meters());

    private readonly SimulatedServer _server;
    private readonly Member _member;
    private readonly World _world;
    private readonly Replica _replica;
    private readonly WritePipeline _pipeline;
    private readonly EnsembleStep _step;
    private readonly HashSet<(long Term, string Content)> _sent = [];
    // Null while the silo forwards.
    private SimulatedProposer? _proposer;
    private long _nextStep = long.MaxValue;
    private long _pausedUntil;
    private long _term;
    private bool _hasEnded;

    public SimulatedWriter(SimulatedServer server, Member member, LogTail loaded, World world)
    {
        (_server, _member, _world) = (server, member, world);
        var (state, results) = (CoordinationState.Genesis(), new List<ChangeResult>());
        foreach (var row in world.Checker.Ledger.Rows.Take((int)loaded.Position))
        {
            for (var entries = new BatchReader(row.Body); entries.TryRead(out var entry);)
                state.Apply(entry, results);
        }
        _replica = new Replica(new Guid(world.Random.Next(), 1, 0, new byte[8]), state, loaded);
        _pipeline = Defaults.Pipeline(_replica, world, new WriteValidator(state, _replica.Identity)
        {
            BeginsEpoch = false,
            HasRoomToGrow = server.Settings.HasRoomToGrow,
            IsTimeToLiveEnabled = server.Settings.IsTimeToLiveEnabled,
        });
        Clients = new SimulatedClients(server, _replica, _pipeline, world);
        _step = new EnsembleStep(this, _replica, _pipeline, _metrics, world.Mutation.Forwarding, world, NullLogger.Instance);
        RequestTimeout = TimeSpan.FromMilliseconds(world.Any([1_500, 5_000]));
        Attach(Wake);
        if (world.Upgrades)
            _proposer = new SimulatedProposer(server, member, _replica, _pipeline, world.Mutation, ReadNext);
        else
            _pipeline.BeginForwarding(Wake);
        Wake();
        _pipeline.Submit([.. server.Carried]);
        server.Carried.Clear();
        Write();
    }

    public TimeSpan RequestTimeout { get; }

    public SimulatedClients Clients { get; }

    /// <inheritdoc cref="SimulatedClients.LastDecided"/>
    public long LastDecided => Clients.LastDecided;

    /// <summary>Stops the thread of the silo for a time, while the member continues.</summary>
    public void Pause(long duration) => _pausedUntil = _world.Clock.Now + duration;

    /// <summary>The thread of the silo runs a little later, and sometimes much later.</summary>
    public void Wake() => StepAfter(_world.Random.Next(_world.HasFaults && _world.Chance(0.01) ? 300 : 3));

    public void Dispose()
    {
        _hasEnded = true;
        if (_server.Carried.Count == 0)
            _step.Forwarder.Abandon();
        _step.Dispose();
        _pipeline.Dispose();
        Detach();
    }

    public void Attach(Action wake) => _member.AttachSilo();

    public void Detach()
    {
        if (_server.Member == _member)
            _member.DetachSilo();
    }

    public PollResult Poll(LogTail applied)
    {
        var news = _member.Poll(applied);
        if (news.Leading?.Forwarded.Sum(static message => (long)message.Length) > MaxWaitingBytes)
            throw new SimulationFailure($"back pressure: {_server.Id} has kept too many requests for its writer");
        if (!_world.Mutation.KeepsRequestsAtElections && news.Route is { Term: var term } && term > _term)
        {
            _term = term;
            _step.Forwarder.Abandon();
        }
        if (news.Committed.ReachesTail)
            CheckReadable(applied);
        var rows = news.Committed.ReachesTail ? news.Committed.Rows : ReadNext(applied);
        if (!_world.Mutation.AppliesBeforeFlush)
            rows = [.. rows.Where(row => row.Position <= _member.DurableCommitIndex)];
        return news with { Committed = new(rows, news.Committed.ReachesTail || rows.Count == 0) };
    }

    public void Forward(long term, byte[] requests)
    {
        var decoded = ForwardMessage.Decode(requests).Requests;
        if (decoded.Count > _world.Mutation.Forwarding.MaxSentRequests)
            throw new SimulationFailure($"back pressure: {_server.Id} has too many requests in flight");
        if (decoded.Exists(Clients.IsWithdrawn))
            throw new SimulationFailure($"withdrawn request: {_server.Id} sends the attach of a closed connection");
        if (_world.Upgrades && _replica.State.FormatLevel < LogFormat.ForwardingLevel)
            throw new SimulationFailure($"format level: {_server.Id} forwards, although the leader may have an earlier version");
        if (_world.Mutation.SendsAgain || _sent.Add((term, Convert.ToHexString(requests.AsSpan(0, 24)))))
            _member.Forward(term, _world.Mutation.Transmit(requests));
    }

    public Dictionary<Guid, long> ReadNextNumbers() => _world.Mutation.RemembersNumbers ? _member.ReadNextNumbers() : [];

    public bool IsRowDue() => _world.Mutation.IsRowDue(_member);

    public bool TryAppend(LogRow row, LogTail previous)
    {
        if (Zxid.EpochOf(row.LastZxid) != Zxid.EpochOf(previous.LastZxid))
            throw new SimulationFailure($"forged term: {_server.Id} offers the zxid 0x{row.LastZxid:x} in another epoch");
        // Another thread lets the member append a row of its own since the poll.
        if (_world.HasFaults && _world.Chance(0.02))
        {
            var entry = new SiloEntry(
                new Guid(_world.Random.Next(), 2, 0, new byte[8]), "", SiloRole.Participant, LogFormat.MaxLevel);
            var call = _member.ExecuteAsync(new Command(CommandKind.Register) { Entry = entry });
            _server.When(call, () => _ = call.Exception);
        }
        return _member.TryAppend(row, previous) && (_world.Mutation.ReportsAcceptedRows || _world.Chance(0.9));
    }

    private IReadOnlyList<LogRow> ReadNext(LogTail applied)
    {
        // The commit index is 0 while a checkpoint is being installed.
        if (_member.CommitIndex == 0)
            return [];
        if (_member.Log.FindTail(applied.Position) != applied)
            throw new LogHistoryChangedException($"the rows after {applied.Position} are trimmed");
        var entries = _member.Log.Read(applied.Position + 1, _member.CommitIndex, int.MaxValue);
        return [.. entries.Select(static each => ((RowEntry)each).Row)];
    }

    // A reader of the log must find each applied row, in memory or on disk.
    private void CheckReadable(LogTail applied)
    {
        for (long position = _member.DurableCommitIndex + 1; position <= applied.Position; position++)
        {
            if (_member.Log.FindTail(position) is null)
                throw new SimulationFailure($"unreadable row: {_server.Id} has applied row {position}, and cannot read it");
        }
    }

    private void StepAfter(long delay)
    {
        long due = _world.Clock.Now + delay;
        if (due >= _nextStep)
            return;
        _nextStep = due;
        _server.After(delay, _ =>
        {
            if (!_hasEnded && _nextStep == due)
                Step();
        });
    }

    private void Step()
    {
        _nextStep = long.MaxValue;
        try
        {
            if (_pausedUntil > _world.Clock.Now)
                StepAfter(_pausedUntil - _world.Clock.Now);
            else if (_proposer is not null)
                Propose(_proposer);
            else if (_step.Run() is var wait && wait != Timeout.InfiniteTimeSpan)
                StepAfter((long)wait.TotalMilliseconds);
        }
        catch (LogHistoryChangedException)
        {
            if (_world.Mutation.ForwardsAfterGap)
                _server.Carried.AddRange(Clients.Open);
            _server.RestartSilo(_world.Random.Next(100));
        }
        catch (LogCorruptException failure)
        {
            throw new SimulationFailure($"invalid row: {failure.Message}");
        }
    }

    private void Propose(SimulatedProposer proposer)
    {
        if (proposer.Step())
        {
            _proposer = null;
            _pipeline.BeginForwarding(Wake);
        }
        StepAfter(10);
    }

    private void Write() => _server.After(_world.Random.Next(_world.Chance(0.7) ? 8 : 500), _ =>
    {
        if (_hasEnded)
            return;
        Clients.Write();
        Write();
    });

    private sealed class Meters : IMeterFactory
    {
        public Meter Create(MeterOptions options) => new(options);

        public void Dispose()
        {
        }
    }
}
