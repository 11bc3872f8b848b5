using Coordination.Server.Forwarding;
using Coordination.Storage;

namespace Coordination.Server.LogGrain;

/// <summary>The rules of the log grain, in addition to those of forwarding. Tests replace one rule at a time and verify that the
/// simulation detects the error.</summary>
/// <remarks>The database decides what is committed, so two activations of the grain cost time and never data. A term is a run of
/// rows with the same random id, and any other row ends it. Its writer appends only after its own last row, so a term that has
/// ended never continues.</remarks>
internal class TermRules : ForwardingRules
{
    /// <summary>A silo has a new forwarder for each term, and creates it when it has applied a row of that term. So there is no
    /// earlier term to wait for.</summary>
    public override long FindTerm(long applied, long known) => known;

    /// <summary>A silo writes its undecided requests itself only after it has applied the end of their term. Until then the writer
    /// can still commit them, however long it has been silent, and they would be executed twice.</summary>
    public virtual bool EndsTermFirst => true;

    /// <summary>A silo forwards in a term at most once. It would number its requests from 0 again. The writer would drop them as
    /// repeated, or the late decision of an earlier request would complete another.</summary>
    public virtual bool CanJoin(Guid term, Guid joinedLast) => term != joinedLast;

    /// <summary>A request is valid only in the term that it names. A call can arrive after that term has ended, when its silo has
    /// long written the request itself.</summary>
    public virtual bool IsValidIn(Guid named, Guid open) => named == open;

    /// <summary>Before its commit, the writer sends a row only as an early one. Another silo's row can take its position until
    /// then.</summary>
    public virtual bool PublishesBeforeCommit => false;

    /// <summary>A silo applies an early row only when a committed row has its checksum, which also confirms the rows before it in
    /// the chain. The position would not be enough: the append of the early row can have lost against a row that ends the term. The
    /// silo would then acknowledge a write that the log does not contain.</summary>
    /// <param name="committed">A row that the database has returned, or that the writer has sent after its commit.</param>
    public virtual bool Confirms(LogTail committed, LogTail early) => committed == early;

    /// <summary>A received row must continue the chain of checksums. After a restore of the database, it can be of another history
    /// than the rows that the silo has applied.</summary>
    public virtual bool Follows(in LogRow row, LogTail applied) =>
        applied.Next(row.FirstZxid, row.LastZxid, row.Body).Checksum == row.Checksum;
}
