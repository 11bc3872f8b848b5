using System.Diagnostics;
using Coordination.Storage.Tests.Stores;

namespace Coordination.Storage.Tests;

public abstract class CompareAndAppendTests
{
    private static readonly TimeSpan s_maxWait = TimeSpan.FromMinutes(2);

    private protected abstract IStoreUnderTest NewStore();

    [Trait("Length", "long")]
    [Theory]
    [InlineData(2, 1500)]
    [InlineData(4, 300)]
    public async Task Only_one_of_several_writers_gets_each_position(int writers, int rowsEach)
    {
        await using var store = NewStore();
        var logs = new List<ILog>();
        for (int writer = 0; writer < writers; writer++)
            logs.Add(await store.OpenLogAsync());
        var won = await Task.WhenAll(Enumerable.Range(0, writers).Select(writer => Task.Factory.StartNew(
            () => RaceAsync(logs[writer], writer, rowsEach), TaskCreationOptions.LongRunning).Unwrap()));

        await using var log = await store.OpenLogAsync();
        var rows = await log.ReadAllAsync();
        Assert.Equal(writers * rowsEach, rows.Count);
        Assert.Equal(Enumerable.Range(1, rows.Count).Select(position => (long)position), rows.Select(row => row.Position));
        for (int writer = 0; writer < writers; writer++)
        {
            var mine = rows.Where(row => row.Body.Span[0] == writer);
            Assert.Equal(won[writer].Describe(), mine.Describe());
        }
    }

    [Fact]
    public async Task Append_commits_all_its_rows_or_none()
    {
        await using var store = NewStore();
        await using var log = await store.OpenLogAsync();
        LogTail tail = default;
        List<string> texts = [];
        // The first rows of a log have a statement of their own.
        foreach (string name in new[] { "first", "later" })
        {
            var rows = LogRows.Chain(tail, $"{name} 1", new string('x', 200_000), $"{name} 3");
            Assert.True(await log.AppendAsync(rows, tail));
            Assert.True(await log.AppendAsync(rows, tail));
            Assert.False(await log.AppendAsync(LogRows.Chain(tail, "a", "b"), tail));
            Assert.False(await log.AppendAsync(LogRows.Chain(tail, "a", "b", "c", "d", "e"), tail));
            texts.AddRange(rows.Texts());
            tail = rows[^1].AsTail();
        }
        await Assert.ThrowsAsync<ArgumentException>(async () => await log.AppendAsync([], tail));
        await Assert.ThrowsAsync<ArgumentException>(
            async () => await log.AppendAsync([LogRows.After(tail, "a"), LogRows.After(tail, "b")], tail));
        Assert.Equal(texts, (await log.ReadAllAsync()).Texts());
    }

    /// <summary>Appends as a silo does: if another writer was first, it reads the missed rows and retries.</summary>
    private static async Task<List<LogRow>> RaceAsync(ILog log, int writer, int rows)
    {
        await using var closing = log;
        var won = new List<LogRow>();
        var tail = default(LogTail);
        while (won.Count < rows)
        {
            byte[] body = new byte[100];
            new Random((writer * rows) + won.Count).NextBytes(body);
            body[0] = (byte)writer;
            List<LogRow> next = [LogRows.After(tail, body)];
            while (next.Count < Math.Min(1 + (won.Count % 7), rows - won.Count))
                next.Add(LogRows.After(next[^1].AsTail(), body));
            if (!await AppendAsync(log, next, tail))
            {
                foreach (var missed in await log.ReadAllAsync(tail))
                    tail = missed.AsTail();
                continue;
            }
            // Append again while others append, as after a lost response.
            if (won.Count % 5 == 0)
                Assert.True(await AppendAsync(log, next, tail));
            won.AddRange(next);
            tail = next[^1].AsTail();
        }
        return won;
    }

    // On a slow disk, a writer can wait for another for longer than its timeout.
    private static async Task<bool> AppendAsync(ILog log, List<LogRow> rows, LogTail tail)
    {
        for (var waited = Stopwatch.StartNew(); ;)
        {
            try
            {
                return await log.AppendAsync(rows, tail);
            }
            catch (LogUnavailableException) when (waited.Elapsed < s_maxWait)
            {
                // Nothing was appended.
            }
        }
    }
}
