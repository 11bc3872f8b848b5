using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Server.Terms;

namespace Coordination.Server.Tests.Replicas.Writing;

/// <summary>One silo has written all recent rows, and then a row without a session follows.</summary>
public sealed class LoneWriterTests
{
    private static readonly Guid s_lone = Guid.NewGuid();
    private static readonly Guid s_other = Guid.NewGuid();

    private readonly LoneWriter _writer = new(CoordinationState.Genesis());

    public LoneWriterTests()
    {
        for (int row = 0; row < LoneWriter.MinRows; row++)
            Observe(static batch => batch.WriteOpenSession(1, new byte[16], 10_000, s_lone));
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

    private void Observe(Action<BatchWriter> write)
    {
        using var batch = new BatchWriter();
        batch.BeginEntry(new EntryHeader(1, 0, 0, 0));
        write(batch);
        batch.EndEntry(1);
        _writer.Observe(batch.Body);
    }
}
