using Coordination.Consensus;
using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Protocol;
using Coordination.Ensemble.Servers;
using Coordination.Storage;

namespace Coordination.Ensemble.Rows;

/// <summary>A row of the log as an entry of Raft. Its term is the epoch of its zxids.</summary>
internal sealed class RowEntry : Entry
{
    /// <exception cref="MalformedRecordException">The first entry of the row is malformed.</exception>
    public RowEntry(LogRow row)
        : base(IdOf(row.AsTail()), row.Body.Length)
    {
        Row = row;
        var entries = new BatchReader(row.Body);
        if (!entries.TryRead(out var first) || first.Change.Kind != EntryKind.Ensemble)
            return;
        var content = new JuteReader(first.Change.Data.Span);
        bool changesMembers = content.ReadBool();
        State = EnsembleJson.Decode<EnsembleState>(content.Take(content.Remaining));
        Membership = changesMembers ? State.Membership : null;
    }

    public LogRow Row { get; }

    /// <summary>The state of the ensemble from this row on; null if the row does not change it.</summary>
    public EnsembleState? State { get; }

    public override Membership? Membership { get; }

    public static EntryId IdOf(LogTail tail) => new(tail.Position, Zxid.EpochOf(tail.LastZxid), tail.Checksum);

    /// <summary>Creates the row with which a leader begins its epoch.</summary>
    public static RowEntry BeginEpoch(LogTail previous, int epoch, DateTimeOffset now) =>
        Create(previous, Zxid.FirstOf(epoch), now, batch => batch.WriteEpoch(epoch, Guid.Empty));

    public static RowEntry RaiseFormatLevel(LogTail previous, int level, DateTimeOffset now) =>
        Create(previous, previous.LastZxid + 1, now, batch => batch.WriteFormatLevel(level));

    public static RowEntry ChangeState(LogTail previous, EnsembleState state, bool changesMembers, DateTimeOffset now) => Create(
        previous, previous.LastZxid + 1, now,
        batch => batch.WriteEnsemble([changesMembers ? (byte)1 : (byte)0, .. EnsembleJson.Encode(state)]));

    private static RowEntry Create(LogTail previous, long zxid, DateTimeOffset now, Action<BatchWriter> writeChange)
    {
        using var batch = new BatchWriter();
        batch.BeginEntry(new EntryHeader(zxid, now.ToUnixTimeMilliseconds(), 0, 0));
        writeChange(batch);
        batch.EndEntry(zxid);
        return new RowEntry(previous.Next(zxid, zxid, batch.Body.ToArray()));
    }
}
