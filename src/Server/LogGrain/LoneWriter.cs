using Coordination.Engine;
using Coordination.Engine.Log;

namespace Coordination.Server.LogGrain;

/// <summary>Finds out from the applied rows whether only one silo has writes.</summary>
/// <remarks>That silo competes with no other, so a term only costs it a round trip and the publication of each row. The result
/// affects only speed. It runs on the thread that applies rows, so it reads the state without a lock.
/// <para>Moving the grain to the writing silo would not help: with the benchmark's profile zones, the load set 1x1 is then 9 %
/// slower than without a term.</para></remarks>
internal sealed class LoneWriter(CoordinationState state, TimeProvider time)
{
    /// <summary>The end of a term and the next beginning cost one row each, which is little against this number.</summary>
    public const int MinRows = 32;

    /// <summary>Silos often write in alternating bursts. On a fast database, the number of rows alone would end a term in
    /// each burst.</summary>
    public static readonly TimeSpan MinTime = TimeSpan.FromMilliseconds(200);

    // If another silo writes sooner than this after a lone writer was found, the next one must be alone for twice as long. So
    // longer bursts also end only a few terms.
    private static readonly TimeSpan _worthwhileTime = TimeSpan.FromSeconds(5);

    // The silo of the last writes, the number of consecutive rows with only its writes, and when the first of them was applied.
    // Invariant: _rows <= MinRows.
    private Guid _silo;
    private int _rows;
    private long _firstAt;
    // When that silo was found to be alone; null if it was not.
    private long? _foundAt;
    private TimeSpan _requiredTime = MinTime;

    public bool Exists => _foundAt is not null;

    public void Observe(ReadOnlyMemory<byte> row)
    {
        var batch = new BatchReader(row);
        if (batch.Decisions.IsEmpty)
            ObserveTurn(batch);
        else
            ObserveDecisions(new DecisionReader(batch.Decisions));
        if (_rows == 0)
            _firstAt = time.GetTimestamp();
        _rows = Math.Min(_rows + 1, MinRows);
        if (!Exists && _rows == MinRows && time.GetElapsedTime(_firstAt) >= _requiredTime)
            _foundAt = time.GetTimestamp();
    }

    // Such a row has the writes of one silo, which only some entries name. Any other write without an open session counts as
    // another silo's. A close does not count: its session is gone, and each client that left the lone writer would begin a term.
    private void ObserveTurn(BatchReader batch)
    {
        if (!batch.TryRead(out var entry) || entry.Change.Kind is EntryKind.Nothing or EntryKind.CloseSession)
            return;
        bool namesSilo = entry.Change.Kind is EntryKind.OpenSession or EntryKind.AttachSession or EntryKind.Epoch;
        ObserveWrite(namesSilo ? entry.Change.Silo : state.Sessions.GetValueOrDefault(entry.Header.SessionId)?.Silo ?? Guid.Empty);
    }

    private void ObserveDecisions(DecisionReader decisions)
    {
        while (decisions.TryReadRun(out var first, out _))
        {
            if (first != Decision.MarkOf(first.Silo))
                ObserveWrite(first.Silo);
        }
    }

    private void ObserveWrite(Guid silo)
    {
        if (silo == _silo && silo != Guid.Empty)
            return;
        if (_foundAt is { } found && time.GetElapsedTime(found) >= _worthwhileTime)
            _requiredTime = MinTime;
        else if (Exists && _requiredTime < _worthwhileTime)
            _requiredTime *= 2;
        _silo = silo;
        _rows = 0;
        _foundAt = null;
    }
}
