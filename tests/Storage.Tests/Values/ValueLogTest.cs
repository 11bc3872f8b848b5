using Coordination.Engine.Checkpoint;
using Coordination.Storage.Sqlite;
using Coordination.Storage.Values;

namespace Coordination.Storage.Tests.Values;

/// <summary>A data folder with value files, and the rows that its log must have.</summary>
public abstract class ValueLogTest : IAsyncLifetime
{
    private protected const int FileLength = 32 << 10;

    private readonly TempFolder _temp = new();
    private readonly Random _content = new(1);
    private DataFolder? _folder;

    private protected static ValueFileOptions AllRows { get; } = ValueFileOptions.ForAllRows(FileLength);

    private protected string Root => _temp.Path;

    private protected DataFolder Folder => _folder!;

    private protected SqliteLog Log => Folder.SqliteLog;

    private protected List<LogRow> Rows { get; } = [];

    private protected LogTail Tail => Rows.Count > 0 ? Rows[^1].AsTail() : default;

    private protected List<string> Files => ValueFileNames.List(Root).ConvertAll(PathOf);

    private protected long References => Query("SELECT count(*) FROM log WHERE length(body) = 0");

    public async ValueTask InitializeAsync() => await ReopenAsync(AllRows);

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        _temp.Dispose();
    }

    private protected string PathOf(string name) => _temp.File(name);

    private protected async Task CloseAsync()
    {
        await (_folder?.DisposeAsync() ?? ValueTask.CompletedTask);
        _folder = null;
    }

    private protected async Task ReopenAsync(ValueFileOptions options)
    {
        await CloseAsync();
        _folder = DataFolder.Open(Root, Changes.Genesis, [], options);
    }

    /// <summary>Installs the files of an empty service, as a transfer does.</summary>
    private protected async Task InstallAsync(params string[] damaged)
    {
        await DataFolder.Open(PathOf("transfer-1"), Changes.Genesis, []).DisposeAsync();
        _folder = await Folder.ReplaceFilesAsync(PathOf("transfer-1"), damaged);
        Rows.Clear();
    }

    private protected List<LogRow> NextRows(int[] lengths, byte level = 1)
    {
        var rows = new List<LogRow>();
        foreach (int length in lengths)
        {
            byte[] body = new byte[length];
            _content.NextBytes(body);
            body[0] = level;
            rows.Add(LogRows.After(rows.Count > 0 ? rows[^1].AsTail() : Tail, body));
        }
        return rows;
    }

    private protected async Task AppendAsync(int[] lengths, byte level = 1)
    {
        var rows = NextRows(lengths, level);
        Assert.True(await Log.AppendAsync(rows, Tail));
        Rows.AddRange(rows);
    }

    /// <summary>Fills files with four rows each.</summary>
    private protected async Task FillAsync(int files)
    {
        for (int i = 0; i < files; i++)
            await AppendAsync([.. Enumerable.Repeat(FileLength / 4, 4)]);
    }

    private protected void Replace(int lastRows, int[] lengths)
    {
        Rows.RemoveRange(Rows.Count - lastRows, lastRows);
        var rows = NextRows(lengths);
        Log.Replace(rows, Tail, raft: null);
        Rows.AddRange(rows);
    }

    private protected async Task TrimAsync(long firstKept)
    {
        if (Rows.RemoveAll(row => row.Position < firstKept) == 0)
            return;
        var state = await Folder.Checkpoint.ReadStateAsync(default);
        var delta = new CheckpointDelta
        {
            Base = state,
            Target = state with { Position = firstKept, Zxid = Rows[0].LastZxid, Checksum = Rows[0].Checksum },
            Znodes = [],
            Sessions = new Dictionary<long, SessionRecord?>(),
            Counters = new Dictionary<string, long>(),
        };
        Assert.True(await Folder.Checkpoint.AdvanceAsync(delta, default));
        await Log.TrimAllAsync(firstKept);
    }

    private protected Task MoveBackAsync() => Wait.UntilAsync(Folder.MoveValuesBack);

    private protected void AssertRows() => AssertRows(Log.Read(Log.ReadLastTrimmed(), long.MaxValue, default, lendsBodies: true));

    private protected void AssertRows(IEnumerable<LogRow> read)
    {
        int count = 0;
        foreach (var row in read)
            Assert.True(row.Body.Span.SequenceEqual(Rows[count++].Body.Span), $"row {row.Position} differs");
        Assert.Equal(Rows.Count, count);
    }

    private protected long Query(string sql)
    {
        using var database = SqliteDatabase.Open(PathOf(LogFile.Name), SqliteAccess.Read, cacheKilobytes: 64);
        return long.Parse(database.QueryText(sql)!);
    }
}
