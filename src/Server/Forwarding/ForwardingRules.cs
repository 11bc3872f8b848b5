using Coordination.Engine.Log;
using Coordination.Storage;

namespace Coordination.Server.Forwarding;

/// <summary>The decisions with which each forwarded request is executed once and in order. Tests replace one rule at a time and
/// verify that the simulation detects the error.</summary>
internal class ForwardingRules
{
    /// <summary>How many requests of a silo can be sent and undecided.</summary>
    public int MaxSentRequests { get; set; } = 8192;

    /// <summary>The leader's validator never begins an epoch. The epoch of a row is its term, which only an election begins, so
    /// Raft would refuse the row.</summary>
    public virtual bool BeginsEpoch => false;

    /// <summary>A row of only rejections has an entry that changes nothing. Raft takes the term of a row from its zxid, and a silo
    /// that waits for a zxid could not tell such a row from the one before it.</summary>
    public virtual bool TakesZxidForRejections => true;

    /// <summary>A request that is not decided in time ends as a lost connection, because it may still be applied. Any other error
    /// means that it never is.</summary>
    public virtual ErrorCode UnknownOutcome => ErrorCode.ConnectionLoss;

    /// <summary>Silos forward only from the format level on that all of them support. An earlier version could neither take
    /// requests as the leader nor read the rows that decide them.</summary>
    public virtual bool CanForward(int formatLevel) => formatLevel >= LogFormat.ForwardingLevel;

    /// <summary>The zxid after the last one of an epoch belongs to the next, which only an election may begin. So the writer stops
    /// there. The leader forces an election long before.</summary>
    public virtual bool IsEpochExhausted(long lastZxid) => (uint)lastZxid >= uint.MaxValue - 1;

    /// <summary>A row is closed at this size even while the disk is busy.</summary>
    public virtual bool IsRowFull(int bytes) => bytes >= LogRow.FullBodyLength;

    /// <summary>A silo limits what is sent and undecided. That is the leader's memory for this silo, and what the requests of
    /// other silos and a heartbeat response can wait behind.</summary>
    public virtual bool CanSend(int requests, long bytes) => requests < MaxSentRequests && bytes < IRequestLink.MaxUndecidedBytes;

    /// <summary>Rows decide rejected requests, too. A silo could otherwise not tell a rejected request from a lost one. It would
    /// forward it to the next leader, where it could succeed after a later request of its connection. The row is all
    /// that the silo learns, so it also has the failed operation of a multi, and repeats of numbered writes.</summary>
    public virtual Decision? FindLogged(in Decision decision) => decision;

    /// <summary>A withdrawn request is not sent, or not again: the leader executes it only if it has already received it. An
    /// abandoned request of a connection is never withdrawn, or the connection's next request could succeed without it. It fails
    /// once the client has attached the session again. Other requests have no such guard: a late attach would take the session from
    /// the client's new connection, and a late write of a grain would overwrite its caller's next one.</summary>
    public virtual bool IsWithdrawn(ForwardedWrite write) =>
        (write.Request.Cxid is null || write.Request.Caller.SessionId == 0) && (write.IsAbandoned || write.Request.IsWithdrawn);

    /// <summary>In a new term, the undecided requests of the last one precede those that were never sent. They are earlier in the
    /// order of their connections.</summary>
    public virtual IEnumerable<ForwardedWrite> Requeue(IEnumerable<ForwardedWrite> sent, IEnumerable<ForwardedWrite> unsent) =>
        sent.Concat(unsent);

    /// <summary>The leader accepts only the next number of a silo. A lower one was sent again, and would be executed twice. A
    /// higher one follows a lost message, and would overtake the requests in it.</summary>
    public virtual bool CanAccept(long number, long next) => number == next;

    /// <summary>A silo forwards in the term of the last row that it has applied, although it may know a later leader. The rows of
    /// earlier terms precede the first row of a new one. So only then does the silo know which requests they have decided, and
    /// that the others never will be. Forwarding earlier would execute a request in both terms.</summary>
    public virtual long FindTerm(long applied, long known) => applied;

    /// <summary>The writer starts, and resumes after a refused row, only when its silo has applied the last row of the leader's
    /// log. Otherwise it would validate without the changes of uncommitted rows, and a second create of a znode would
    /// succeed.</summary>
    public virtual bool CanValidate(LogTail applied, LogTail last) => applied == last;
}
