using Coordination.Engine.Log;
using Coordination.Protocol;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Rows;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>Uses a member as a silo does: it appends, reads, sends heartbeats, and declares other silos dead.</summary>
internal sealed class SimulatedSilo(SimulatedServer server, World world)
{
    private int _order;

    public static LogRow CreateRow(LogTail tail, long unique)
    {
        using var batch = new BatchWriter(64);
        batch.BeginEntry(new EntryHeader(tail.LastZxid + 1, 0, 0, 0));
        batch.WriteCounter("c", unique);
        batch.EndEntry(tail.LastZxid + 1);
        return tail.Next(tail.LastZxid + 1, tail.LastZxid + 1, batch.Body.ToArray());
    }

    public void Start()
    {
        if (world.HasProposals)
            Next(Write);
        Next(Read);
        Next(Register);
    }

    private void Next(Action<Member> step) => server.After(world.Random.Next(250), step);

    private void Write(Member member)
    {
        if (member.Log.CommittedState is null)
            Next(Write);
        else if (world.Chance(0.5))
            Append(member);
        else
            server.When(member.TakeTurnAsync(), () => server.After(world.Random.Next(world.Chance(0.1) ? 200 : 2), UseTurn));
    }

    private void UseTurn(Member member)
    {
        if (world.Chance(0.9))
        {
            Append(member);
            return;
        }
        member.ReleaseTurn();
        Next(Write);
    }

    private void Append(Member member)
    {
        if (member.Log.FindTail(member.CommitIndex) is { Position: > 0 } tail)
            Append(member, new RowEntry(CreateRow(tail, world.Random.NextInt64())), tail, isRepeated: false);
        else
            Next(Write);
    }

    private void Append(Member member, RowEntry entry, LogTail tail, bool isRepeated)
    {
        var append = member.AppendAsync(entry, tail);
        server.When(append, () =>
        {
            var failure = append.Exception?.InnerException;
            if (failure is LogOutcomeUnknownException || (failure is LogUnavailableException && isRepeated))
            {
                Next(again => Append(again, entry, tail, isRepeated: true));
                return;
            }
            if (failure is not LogHistoryChangedException)
                world.Checker.Appended(entry.Row.AsTail(), failure is null && append.Result);
            Next(Write);
        });
    }

    private void Read(Member member)
    {
        long acknowledged = world.Checker.Acknowledged;
        var read = member.ReadTailAsync();
        server.When(read, () =>
        {
            if (read.Exception is null)
                world.Checker.Read(read.Result, acknowledged);
            Next(Read);
        });
    }

    private void Register(Member member)
    {
        var entry = new SiloEntry(
            new Guid(world.Random.Next(), 0, 0, new byte[8]), "", SiloRole.Participant, LogFormat.InitialLevel);
        Execute(member, new Command(CommandKind.Register) { Entry = entry }, result =>
        {
            _order = result?.State.Silos.FirstOrDefault(silo => silo.Entry == entry)?.Order ?? 0;
            if (_order != 0)
                member.Screen.BeginServing();
            Next(_order == 0 ? Register : SendHeartbeat);
        });
    }

    private void SendHeartbeat(Member member)
    {
        long sent = world.Clock.Now;
        Execute(member, new Command(CommandKind.Heartbeat) { Order = _order }, result =>
        {
            if (result?.Error == ErrorCode.Ok)
            {
                world.Checker.LeaseRenewed(_order, sent);
                if (world.HasFaults && world.Chance(0.3))
                    DeclareDead(result);
            }
            Next(result is { Error: not ErrorCode.Ok } ? Register : SendHeartbeat);
        });
    }

    // Much earlier than a real silo would, so that the race with the next heartbeat is frequent.
    private void DeclareDead(CommandResult table)
    {
        if (table.State.Silos.Count == 0)
            return;
        long read = world.Clock.Now;
        int order = world.Any(table.State.Silos).Order;
        var command = new Command(CommandKind.DeclareDead) { Order = order, Heartbeat = table.Heartbeats[order] };
        Next(member => Execute(member, command, result =>
        {
            if (result?.Error == ErrorCode.Ok)
                world.Checker.DeclaredDead(order, read);
        }));
    }

    private void Execute(Member member, Command command, Action<CommandResult?> then)
    {
        var call = member.ExecuteAsync(command);
        server.When(call, () => then(call.Exception is null ? call.Result : null));
    }
}
