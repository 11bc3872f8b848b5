using Coordination.Grains;
using Coordination.Grains.Messages;

namespace Coordination.Server.Tests.Observers;

/// <summary>Receives the rows of a log.</summary>
internal sealed class RowListener : ICommittedRowObserver
{
    public Received<CommittedRow> Rows { get; } = new();

    /// <summary>Runs before a row counts as received.</summary>
    public Func<CommittedRow, Task> OnRow { get; init; } = _ => Task.CompletedTask;

    public async Task CommittedAsync(CommittedRow row)
    {
        await OnRow(row);
        Rows.Add(row);
    }
}
