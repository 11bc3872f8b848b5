using Coordination.Server.Forwarding;
using Coordination.Server.Writing;

namespace Coordination.Server.LogGrain;

/// <summary>The silo of the log grain during its term. It has the object of each of the two grains.</summary>
/// <remarks>The <see cref="WriteSequencer"/> orders the requests, and hands complete rows to the <see cref="LogWriter"/>, which
/// appends them. Both run on the commit thread, so rows pass between them by a method call.</remarks>
internal sealed class WriterRole(
    WriteSequencer sequencer, LogWriter writer, RowCommitter committer, Replica replica) : TermRole(sequencer.Term)
{
    public override void Forward(long term, byte[] requests) => sequencer.Inbox.Add(requests);

    public override void Advance(Forwarder forwarder, CatchUpRequest known)
    {
        sequencer.Order();
        if (writer.TryCommit() is { } commit)
        {
            sequencer.Committed(commit.Duration, commit.Bytes);
            writer.Publish(commit);
            foreach (var row in commit.Rows)
                forwarder.Apply(row);
        }
        // Another silo has ended the term.
        if (known.Zxid > replica.LastZxid)
            committer.ApplyMissedRows(willAppend: false);
    }

    public override TimeSpan FindWait(TimeSpan longest) => sequencer.FindWait(longest);

    public override void Close() => sequencer.Dispose();
}
