using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Engine.Validation;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Server.Backups;

/// <summary>Creates the rows with which a log continues that may have lost its end.</summary>
/// <remarks>They are ordinary entries, so earlier versions read them, and the history shows the deleted locks.</remarks>
internal static class RecoveryRows
{
    /// <summary>Begins an epoch, and then closes sessions as if they had expired.</summary>
    /// <param name="replica">The state at the end of the log, which no silo uses. The rows are applied to it.</param>
    public static List<LogRow> Create(Replica replica, int epoch, bool endsSessions, DateTimeOffset now)
    {
        var state = replica.State;
        List<ChangeResult> results = [];
        List<LogRow> rows = [EpochRow.SkipTo(replica.Tail, Zxid.FirstOf(epoch), now)];
        ReplicaLoader.Apply(state, rows[0], results);
        if (!endsSessions)
            return rows;
        var validator = new WriteValidator(state, Guid.Empty) { BeginsEpoch = false };
        var open = new Queue<long>(state.Sessions.Values.Select(static session => session.Id));
        using var batch = new BatchWriter();
        while (open.TryPeek(out long id))
        {
            var close = new PendingWrite(Caller.Service, new CloseSessionOperation(id, attachZxid: null), audit: null);
            var result = validator.Validate(close, now.ToUnixTimeMilliseconds(), batch);
            if (!result.HasEntry)
                throw new LogCorruptException($"session 0x{id:x} cannot be closed: {result.Error}");
            if (!result.IsPartial)
                open.Dequeue();
            if (open.Count > 0 && batch.Length < LogRow.FullBodyLength)
                continue;
            rows.Add(rows[^1].AsTail().Next(batch.FirstZxid, batch.LastZxid, batch.Body.ToArray()));
            ReplicaLoader.Apply(state, rows[^1], results);
            validator.Applied(state.LastZxid);
            batch.Clear();
        }
        return rows;
    }
}
