using Coordination.Server.LogGrain;

namespace Coordination.Server.Tests.Replicas.Writing;

/// <summary>A silo in a term has learned 30 ms ago that the log reaches the zxid 5.</summary>
public sealed class MissingRowsTests
{
    private readonly ManualTimeProvider _time = new();
    private readonly MissingRows _missing;

    public MissingRowsTests()
    {
        _missing = new MissingRows(_time);
        _missing.Await(5);
        _time.Advance(TimeSpan.FromMilliseconds(30));
    }

    [Fact]
    public void Later_rows_and_partial_progress_do_not_extend_the_wait()
    {
        _missing.Await(9);
        _missing.Applied(4);
        Assert.Equal(TimeSpan.FromMilliseconds(20), _missing.Delay);
        _time.Advance(TimeSpan.FromMilliseconds(20));
        Assert.Equal(TimeSpan.Zero, _missing.Delay);
    }

    [Fact]
    public void Each_row_has_its_own_wait()
    {
        _missing.Await(9);
        _missing.Applied(5);
        Assert.Equal(MissingRows.MaxWait, _missing.Delay);
        _missing.Applied(9);
        Assert.Null(_missing.Delay);
    }

    [Theory]
    [InlineData(3, 20)]
    [InlineData(5, 0)]
    public void Notice_ends_the_wait_unless_its_row_is_applied(long noticed, int milliseconds)
    {
        _missing.Require(noticed);
        _missing.Applied(3);
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), _missing.Delay);
    }
}
