using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Storage;

namespace Coordination.Server.Tests.Logs;

/// <summary>Reads a log independently of the replica.</summary>
internal static class LogHistory
{
    /// <summary>Reads every entry, with the position of its row.</summary>
    public static async Task<List<(long Position, LogEntry Entry)>> ReadEntriesAsync(this ILog log)
    {
        var entries = new List<(long, LogEntry)>();
        await foreach (var row in log.ReadAsync(default, default))
        {
            var reader = new BatchReader(row.Body);
            while (reader.TryRead(out var entry))
                entries.Add((row.Position, entry));
        }
        return entries;
    }

    /// <summary>Applies the whole log to a new state.</summary>
    public static async Task<CoordinationState> FoldAsync(this ILog log)
    {
        var state = CoordinationState.Genesis();
        var results = new List<ChangeResult>();
        foreach (var (_, entry) in await log.ReadEntriesAsync())
            state.Apply(entry, results);
        return state;
    }
}
