using Coordination.Simulation.Tests.Clusters.Scheduling;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Database;

/// <summary>A silo's questions for the commits of early rows. Some wait like the append, and some overtake it.</summary>
internal sealed class SimulatedCommitWait(
    SimulatedProcess process, SimulatedDatabase database, DatabaseNetwork network, DatabaseLink link) : ICommitWait
{
    private const double WaitingShare = 0.8;

    public async Task<LogTail> WaitForCommitAsync(long first, long through, CancellationToken cancellationToken)
    {
        // A call of the link would block the thread that applies rows.
        var leftThread = new TaskCompletionSource();
        process.ScheduleSoon(leftThread.SetResult);
        await leftThread.Task;
        network.CommitQuestions++;
        var answer = network.CommitAnswer ?? (() => database.ReadAt(Math.Min(through, database.Tail.Position)) ?? default);
        try
        {
            return await link.CallAsync(
                $"wait for row {first}", answer, isAppend: process.Simulator.Happens(WaitingShare), cancellationToken);
        }
        catch (LogOutcomeUnknownException e)
        {
            throw new LogUnavailableException(e.Message, e);
        }
    }
}
