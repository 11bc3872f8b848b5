using Coordination.Server.Writing;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Forwarding;

/// <summary>One step of the write path of an ensemble's silo. It sends requests with the <see cref="Forwarder"/>, polls the silo's
/// server, runs the <see cref="LeaderWriter"/> while that server leads, and passes the committed rows to the forwarder.</summary>
/// <remarks>It never waits, and starts no thread. <see cref="CommitLoop"/> calls it on its own thread, a simulation in virtual
/// time.</remarks>
internal sealed class EnsembleStep(
    ILeaderLink link, Replica replica, WritePipeline pipeline, CommitMetrics metrics, ForwardingRules rules, TimeProvider time,
    ILogger logger) : IDisposable
{
    private LeaderWriter? _writer;

    public Forwarder Forwarder { get; } = new(link, replica, pipeline, metrics, rules, time, logger);

    /// <summary>Does everything that is possible now.</summary>
    /// <returns>The time until the next call, unless the link or the pipeline wakes the caller earlier.</returns>
    /// <exception cref="LogHistoryChangedException">A checkpoint has replaced rows that may decide requests of this
    /// silo.</exception>
    /// <exception cref="LogUnavailableException">The next rows cannot be read now.</exception>
    public TimeSpan Run()
    {
        Forwarder.BeginStep();
        var news = link.Poll(replica.Tail);
        Forwarder.Route = news.Route;
        Forwarder.IsInTransit = news.IsInTransit;
        if (news.Committed.Rows is [.., var last])
            _writer?.Committed(last.Position);

        // Before applying, so that the disks and the network work meanwhile.
        Write(news.Leading);
        bool wasWriterPaused = _writer is { IsPaused: true };
        foreach (var row in news.Committed.Rows)
            Forwarder.Apply(row);
        // After applying, so that other threads hash meanwhile.
        bool hadHashedRows = _writer?.AppendHashedRows() == true;
        Forwarder.AbandonIfStalled(link.RequestTimeout);
        Forwarder.Send();

        bool isWriterDue = hadHashedRows && _writer is { IsPaused: false, HasRequests: true };
        // A paused writer may have waited for these rows.
        if (!news.Committed.ReachesTail || isWriterDue || (wasWriterPaused && news.Committed.Rows.Count > 0))
            return TimeSpan.Zero;
        if (_writer?.Delay is { } delay)
            return delay;
        return Forwarder.HasRequests || _writer is { HasRequests: true } ? Forwarder.StepInterval : Timeout.InfiniteTimeSpan;
    }

    public void Dispose() => _writer?.Dispose();

    private void Write(LeaderNews? leading)
    {
        if (_writer?.Term != leading?.Term)
        {
            _writer?.Dispose();
            _writer = leading is { Term: var term } ? CreateWriter(term) : null;
        }
        if (leading is not { } news)
            return;
        foreach (byte[] message in news.Forwarded)
            _writer!.Receive(message);
        _writer!.Advance(news.Tail, pipeline.HasRoomToGrow && pipeline.HasRoomOnDisk);
        if (_writer.HasOpenRow && link.IsRowDue())
            _writer.CloseOrDelayRow();
    }

    private LeaderWriter CreateWriter(long term) =>
        new(term, replica, pipeline.Forwarded.CreateLeaderValidator(rules.BeginsEpoch), link, rules, time, logger)
        {
            NextNumbers = link.ReadNextNumbers(),
        };
}
