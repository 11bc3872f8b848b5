namespace Coordination.Simulation.Tests.Clusters.Checking;

/// <summary>Counts what a run has checked. A run without writes or events would prove nothing.</summary>
internal sealed class CheckCounts
{
    public long Rows { get; set; }

    /// <summary>Terms of the log grain.</summary>
    public long Terms { get; set; }

    public long RowsInTerms { get; set; }

    public long Writes { get; set; }

    public long Rejections { get; set; }

    /// <summary>Responses to repeated attempts at a write.</summary>
    public long SentAgain { get; set; }

    /// <summary>Responses to writes that an earlier attempt had applied.</summary>
    public long Repeats { get; set; }

    public long Reads { get; set; }

    public long ReadOnlySessions { get; set; }

    /// <summary>Reads in read-only sessions.</summary>
    public long ReadOnlyReads { get; set; }

    /// <summary>Entries that silos apply incrementally.</summary>
    public long LongEntries { get; set; }

    /// <summary>Reads that waited for the end of an incremental apply.</summary>
    public long Unsettled { get; set; }

    public long Responses { get; set; }

    public long Events { get; set; }

    public long Loads { get; set; }

    public long Checkpoints { get; set; }

    public long Closings { get; set; }

    public long Expiries { get; set; }

    public long Reconnects { get; set; }

    public long Restores { get; set; }

    /// <summary>Adds the counts of another run.</summary>
    public void Add(CheckCounts other)
    {
        Rows += other.Rows;
        Terms += other.Terms;
        RowsInTerms += other.RowsInTerms;
        Writes += other.Writes;
        Rejections += other.Rejections;
        SentAgain += other.SentAgain;
        Repeats += other.Repeats;
        Reads += other.Reads;
        ReadOnlySessions += other.ReadOnlySessions;
        ReadOnlyReads += other.ReadOnlyReads;
        LongEntries += other.LongEntries;
        Unsettled += other.Unsettled;
        Responses += other.Responses;
        Events += other.Events;
        Loads += other.Loads;
        Checkpoints += other.Checkpoints;
        Closings += other.Closings;
        Expiries += other.Expiries;
        Reconnects += other.Reconnects;
        Restores += other.Restores;
    }

    public override string ToString() =>
        $"{Rows} rows, {RowsInTerms} of them in {Terms} terms, "
        + $"{Writes} writes, {Rejections} rejections, {SentAgain} sent again, {Repeats} done before, "
        + $"{Reads} reads, {ReadOnlyReads} more in {ReadOnlySessions} sessions that were read-only, {LongEntries} long entries, "
        + $"{Unsettled} reads that waited for one, {Events} events, {Loads} loads, "
        + $"{Checkpoints} checkpoints, {Reconnects} reconnects, {Closings} sessions closed, {Expiries} clients told so, "
        + $"{Restores} restores";
}
