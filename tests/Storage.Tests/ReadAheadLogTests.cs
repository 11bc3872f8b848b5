using System.Runtime.CompilerServices;

namespace Coordination.Storage.Tests;

public sealed class ReadAheadLogTests
{
    // Four rows are a chunk.
    private static readonly byte[] s_body = new byte[256 << 10];

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    [InlineData(41)]
    public async Task Read_returns_all_rows_and_is_at_most_two_chunks_ahead(int rows)
    {
        var log = new CountingLog(rows, static _ => Task.CompletedTask);
        long position = 0;
        await foreach (var row in new ReadAheadLog(log).ReadAsync(default, default))
        {
            Assert.Equal(++position, row.Position);
            Assert.InRange(log.Read, position, position + 7);
        }
        Assert.Equal(rows, position);
    }

    [Fact]
    public async Task Read_throws_the_failure_of_the_log()
    {
        var log = new CountingLog(10, static _ => throw new LogCorruptException("damaged"));
        var rows = new ReadAheadLog(log).ReadAsync(default, default);
        await Assert.ThrowsAsync<LogCorruptException>(async () => await rows.CountAsync());
    }

    [Fact]
    public async Task Abandoned_read_cancels_the_log_and_waits_for_it()
    {
        var log = new CountingLog(5, static token => Task.Delay(Timeout.Infinite, token));
        Assert.Equal(1, (await new ReadAheadLog(log).ReadAsync(default, default).FirstAsync()).Position);
        Assert.True(log.HasEnded);
    }

    private sealed class CountingLog(int rows, Func<CancellationToken, Task> atEnd) : ILogSource
    {
        public long Read { get; private set; }

        public bool HasEnded { get; private set; }

        public ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

        public async IAsyncEnumerable<LogRow> ReadAsync(LogTail after, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            try
            {
                while (Read < rows)
                    yield return new LogRow(++Read, Read, Read, s_body, 0);
                await atEnd(cancellationToken);
            }
            finally
            {
                HasEnded = true;
            }
        }
    }
}
