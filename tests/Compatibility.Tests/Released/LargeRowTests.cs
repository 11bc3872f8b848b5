using Coordination.Engine.Log;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Reading;

namespace Coordination.Compatibility.Tests.Released;

/// <summary>Reads released logs of format level 7 from their first row. A start needs only the rows after the checkpoint.</summary>
[Trait("Length", "long")]
public sealed class LargeRowTests
{
    // Four of the recorder, and the large value and the multi of fill.py.
    private const int LargeRows = 6;

    [Theory]
    [InlineData("d4f0b3ed/large-folder.tgz")]
    [InlineData("d4f0b3ed/operated-ensemble.tgz")]
    public async Task Rows_of_a_folder_keep_their_checksums(string file)
    {
        using var folder = new TemporaryDirectory();
        await ReleasedContents.ExtractAsync(file, folder);
        using var log = StoredFolder.Open(folder.Path, CancellationToken.None);
        Assert.Null(log.Damage);
        await VerifyAsync(log);
    }

    [Theory]
    [InlineData("d4f0b3ed/operated-database.sql.gz")]
    public async Task Rows_of_a_database_keep_their_checksums(string file)
    {
        await using var database = await PostgresServer.StartAsync();
        await using (var dump = ReleasedContents.OpenFile(file))
            await database.RunScriptAsync(dump);
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        await using var store = await StoreReader.OpenDatabaseAsync(database.ConnectionString, "coordination", timeout.Token);
        await VerifyAsync(store.Log);
    }

    private static async Task VerifyAsync(ILogSource log)
    {
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        LogTail tail = default;
        int digests = 0;
        await foreach (var row in log.ReadAsync(tail, timeout.Token))
        {
            Assert.Equal(row.Checksum, tail.Next(row.FirstZxid, row.LastZxid, row.Body).Checksum);
            Assert.Equal(row.LastZxid, DecodeLastZxid(row));
            tail = new LogTail(row.Position, row.LastZxid, row.Checksum);
            digests += LogFormat.HasDigest(row.Body.Span) ? 1 : 0;
        }

        Assert.Equal(LargeRows, digests);
    }

    private static long DecodeLastZxid(LogRow row)
    {
        var batch = new BatchReader(row.Body);
        long last = 0;
        while (batch.TryRead(out var entry))
            last = entry.Header.Zxid;
        return last;
    }
}
