using Coordination.Storage;
using Coordination.Storage.Reading;

namespace Coordination.Cluster.Tests.Histories.Logs;

/// <summary>A copy of an ensemble's log from its first row, for tests in which any server can lose its folder.</summary>
internal sealed class LogArchive(ITestCluster ensemble)
{
    private readonly List<LogRow> _rows = [];

    public IReadOnlyList<LogRow> Rows => _rows;

    private LogTail Tail => _rows.Count == 0 ? default : _rows[^1].AsTail();

    /// <summary>Adds the new committed rows. Afterwards the log of each server can continue the copy.</summary>
    public async Task SaveAsync()
    {
        string problem = "";
        await Wait.UntilAsync(
            async () =>
            {
                problem = "";
                foreach (var silo in ensemble.Silos)
                    problem += await TryContinueAsync(silo.DataDirectory);
                return problem.Length == 0;
            },
            () => $"a log does not continue the rows that were committed: {problem}");
    }

    private async Task<string> TryContinueAsync(string folder)
    {
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        using var store = StoredFolder.OpenInUse(folder);
        if (store.ReadTail().Position < Tail.Position)
            return "";
        try
        {
            _rows.AddRange(await store.ReadAsync(Tail, timeout.Token).ToListAsync(timeout.Token));
            return "";
        }
        catch (LogHistoryChangedException failure)
        {
            // The log of a repaired server begins later. The other logs close the gap.
            return $"{folder}: {failure.Message}\n";
        }
    }
}
