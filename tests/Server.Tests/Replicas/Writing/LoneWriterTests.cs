using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Server.LogGrain;

namespace Coordination.Server.Tests.Replicas.Writing;

/// <summary>One silo has written all recent rows, and then a row without a session follows.</summary>
public sealed class LoneWriterTests
{
    private static readonly Guid s_lone = Guid.NewGuid();
    private static readonly Guid s_other = Guid.NewGuid();

    private readonly ManualTimeProvider _time = new();
    private readonly LoneWriter _writer;

    public LoneWriterTests()
    {
        _writer = new LoneWriter(CoordinationState.Genesis(), _time);
        Write(s_lone, TimeSpan.FromSeconds(6));
    }

    [Theory]
    [InlineData(1000, 0, false)]
    [InlineData(LoneWriter.MinRows - 1, 1000, false)]
    [InlineData(LoneWriter.MinRows, 10, true)]
    public void Lone_writer_needs_both_rows_and_time(int rows, int millisecondsPerRow, bool exists)
    {
        for (int row = 0; row < rows; row++)
            WriteRow(s_other, TimeSpan.FromMilliseconds(millisecondsPerRow));
        Assert.Equal(exists, _writer.Exists);
    }

    [Theory]
    [InlineData(50, 0)]
    [InlineData(300, 1)]
    [InlineData(1000, 3)]
    [InlineData(4000, 5)]
    public void Alternating_bursts_end_only_a_few_terms(int milliseconds, int terms)
    {
        int ended = 0;
        for (int burst = 0; burst < 20; burst++)
        {
            Write(burst % 2 == 0 ? s_other : s_lone, TimeSpan.FromMilliseconds(milliseconds));
            ended += _writer.Exists ? 1 : 0;
        }
        Assert.Equal(terms, ended);

        Write(s_other, TimeSpan.FromSeconds(12));
        Write(s_lone, 2 * LoneWriter.MinTime);
        Assert.True(_writer.Exists);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Opening_counts_for_the_silo_that_it_names(bool isOwn)
    {
        Observe(batch => batch.WriteOpenSession(2, new byte[16], 10_000, isOwn ? s_lone : s_other));
        Assert.Equal(isOwn, _writer.Exists);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Epoch_counts_for_the_silo_that_it_names(bool isOwn)
    {
        Observe(batch => batch.WriteEpoch(2, isOwn ? s_lone : s_other));
        Assert.Equal(isOwn, _writer.Exists);
    }

    [Fact]
    public void Write_of_an_unknown_silo_ends_the_lone_writing()
    {
        Observe(static batch => batch.WriteDelete("/a"u8));
        Assert.False(_writer.Exists);
    }

    private void Write(Guid silo, TimeSpan length)
    {
        for (int row = 0; row < length.TotalMilliseconds; row++)
            WriteRow(silo, TimeSpan.FromMilliseconds(1));
    }

    private void WriteRow(Guid silo, TimeSpan length)
    {
        _time.Advance(length);
        Observe(batch => batch.WriteOpenSession(1, new byte[16], 10_000, silo));
    }

    private void Observe(Action<BatchWriter> write)
    {
        using var batch = new BatchWriter();
        batch.BeginEntry(new EntryHeader(1, 0, 0, 0));
        write(batch);
        batch.EndEntry(1);
        _writer.Observe(batch.Body);
    }
}
