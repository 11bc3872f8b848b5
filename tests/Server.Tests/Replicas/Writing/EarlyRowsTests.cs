using Coordination.Server.LogGrain;
using Coordination.Storage;

namespace Coordination.Server.Tests.Replicas.Writing;

/// <summary>A silo has received two rows before their commit.</summary>
public sealed class EarlyRowsTests
{
    private static readonly LogRow s_first = default(LogTail).Next(1, 1, "first"u8.ToArray());
    private static readonly LogRow s_second = s_first.AsTail().Next(2, 2, "second"u8.ToArray());
    private static readonly LogRow s_rival = default(LogTail).Next(1, 1, "the end of the term"u8.ToArray());

    private readonly EarlyRows _early = new(new TermRules(), maxBytes: 10);
    private readonly List<long> _applied = [];

    public EarlyRowsTests()
    {
        Assert.True(_early.TryAdd(s_first));
        Assert.True(_early.TryAdd(s_second));
    }

    [Fact]
    public void Committed_row_confirms_the_rows_before_it()
    {
        Assert.True(_early.IsFull);
        Confirm(s_second);
        Assert.Equal([1, 2], _applied);
        Assert.True(_early.IsEmpty);
        Assert.False(_early.IsFull);
    }

    [Fact]
    public void Row_after_the_committed_one_keeps_waiting()
    {
        Confirm(s_first);
        Assert.Equal([1], _applied);
        Assert.Equal(2, _early.FirstPosition);
    }

    [Fact]
    public void Other_row_at_the_position_confirms_nothing_and_drops_all()
    {
        Confirm(s_rival);
        Assert.Empty(_applied);
        _early.StartAfter(s_rival.AsTail());
        Assert.True(_early.IsEmpty);
        Assert.False(_early.TryAdd(s_second));
    }

    [Fact]
    public void Row_that_was_read_from_the_database_is_not_applied_again()
    {
        _early.StartAfter(s_first.AsTail());
        Confirm(s_second);
        Assert.Equal([2], _applied);
    }

    private void Confirm(LogRow committed) => _early.ApplyThrough(committed.AsTail(), row => _applied.Add(row.Position));
}
