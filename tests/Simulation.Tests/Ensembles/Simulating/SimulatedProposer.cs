using Coordination.Ensemble.Members;
using Coordination.Ensemble.Rows;
using Coordination.Server;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>Proposes the batches of a real pipeline, one at a time, until the silo can forward. It takes the place of
/// <see cref="BatchCommitter"/>, which blocks.</summary>
internal sealed class SimulatedProposer(
    SimulatedServer server, Member member, Replica replica, WritePipeline pipeline, Mutation mutation,
    Func<LogTail, IReadOnlyList<LogRow>> readNext)
{
    private (PipelineBatch Batch, RowEntry Entry, Task<bool> Append)? _proposal;

    private bool IsLevelRaised => mutation.Forwarding.CanForward(replica.State.FormatLevel);

    /// <returns>Whether the silo begins to forward.</returns>
    /// <exception cref="LogHistoryChangedException">A checkpoint has replaced the next rows.</exception>
    public bool Step()
    {
        if (_proposal is var (batch, entry, append))
        {
            if (!mutation.AwaitsOwnProposal && IsRaiseCommitted())
            {
                CatchUp([batch]);
                return true;
            }
            if (!append.IsCompleted)
                return false;
            if (append.Exception?.InnerException is LogHistoryChangedException gap)
                throw gap;
            if (append.IsFaulted)
            {
                Propose(batch, entry);
                return false;
            }
            _proposal = null;
            if (append.Result)
                pipeline.Applier.ApplyBatch(batch, entry.Row);
            else
                pipeline.Batches.Revalidate([batch]);
        }
        CatchUp([]);
        if (IsLevelRaised)
            return true;
        List<PipelineBatch> taken = [];
        if (!pipeline.Batches.HasWork || !pipeline.Batches.TryTake(taken, fullLength: 0))
            return false;
        var next = taken.Single();
        var writer = next.Writer;
        if (writer.Count == 0)
            pipeline.Applier.ApplyBatch(next, null);
        else
            Propose(next, new RowEntry(replica.Tail.Next(writer.FirstZxid, writer.LastZxid, writer.Body.ToArray())));
        return false;
    }

    private void Propose(PipelineBatch batch, RowEntry entry)
    {
        var append = member.AppendAsync(entry, replica.Tail);
        _proposal = (batch, entry, append);
        server.When(append, () => server.Writer?.Wake());
    }

    private bool IsRaiseCommitted() => readNext(replica.Tail).Any(static row => Ledger.RaisesLevel(row));

    private void CatchUp(PipelineBatch[] taken)
    {
        var before = replica.Tail;
        while (readNext(replica.Tail) is { Count: > 0 } rows)
        {
            foreach (var row in rows)
                pipeline.Applier.ApplyRow(row);
        }
        if (replica.Tail != before)
            pipeline.Batches.Revalidate(taken);
    }
}
