using Coordination.Storage;
using Coordination.Storage.Folders;
using static Coordination.Simulation.Tests.Recovering.TestFolders;

namespace Coordination.Simulation.Tests.Recovering;

/// <summary>Which log a command reads, how far, and when that proves that no write is lost.</summary>
public sealed class FolderChoiceTests : IDisposable
{
    private readonly TestFolders _folders = new();
    private readonly TestLog _log = TestLog.Found().CreateOrders(3);

    public void Dispose() => _folders.Dispose();

    [Fact]
    public async Task Stopped_folder_is_read_to_its_end_and_stays_unchanged()
    {
        string path = await _folders.CreateAsync(1, _log);
        string[] before = Hashes(path);
        using (var folders = Open(path))
        {
            Assert.Equal(_log.Tail, (await LoadAsync(folders)).Tail);
            Assert.False(folders.HasAllWrites);
        }
        Assert.Equal(before, Hashes(path));
    }

    [Fact]
    public async Task Folder_in_use_is_read_to_its_commit_and_is_no_voter()
    {
        await using var running = Start(await _folders.CreateAsync(1, _log, commit: 3));
        using var folders = Open(running.Path, await _folders.CreateAsync(2, _log with { Rows = _log.Rows[..2] }));
        Assert.Equal(3, (await LoadAsync(folders)).Tail.Position);
        Assert.Equal((1, false), (folders.Voters, folders.HasAllWrites));
    }

    [Fact]
    public async Task Later_term_wins_against_a_longer_log()
    {
        string deposed = await _folders.CreateAsync(1, _log.Create("/a").Create("/b").Create("/c"));
        string behind = await _folders.CreateAsync(2, _log.Elect(2));
        string latest = await _folders.CreateAsync(3, _log.Elect(2).Create("/acknowledged"));
        using var folders = Open(deposed, behind, latest, _folders.Copy(latest));
        Assert.Equal((latest, true), (folders.Chosen.Path, folders.HasAllWrites));
    }

    [Theory]
    [InlineData(2, 2, true)]
    [InlineData(1, 1, false)] // A copy of the first folder.
    [InlineData(2, 77, false)] // A folder that the list does not name.
    [InlineData(4, 4, false)] // A learner.
    public async Task Only_another_voter_completes_the_majority(int server, long folderId, bool hasAllWrites)
    {
        using var folders = Open(await _folders.CreateAsync(1, _log), await _folders.CreateAsync(server, _log, folderId: folderId));
        Assert.Equal(hasAllWrites, folders.HasAllWrites);
    }

    [Fact]
    public async Task Uncommitted_list_decides_what_a_majority_is()
    {
        string[] two = [await _folders.CreateAsync(2, _log), await _folders.CreateAsync(1, _log.WithVoters(1, 2, 3, 4))];
        using (var half = Open(two))
            Assert.False(half.HasAllWrites);
        using var three = Open([.. two, await _folders.CreateAsync(4, _log)]);
        Assert.True(three.HasAllWrites);
    }

    [Fact]
    public async Task Another_folder_supplies_the_rows_that_the_latest_has_trimmed()
    {
        var longer = _log.Create("/last");
        string latest = await _folders.CreateAsync(1, longer, commit: 5, checkpoint: 5);
        await using (var running = Start(latest))
            await running.Log.TrimAsync(firstKept: 5, default);
        using (var alone = Open(latest))
            await Assert.ThrowsAsync<LogHistoryChangedException>(async () => await alone.ReadAsync(default, default).CountAsync());
        using var folders = Open(latest, await _folders.CreateAsync(2, _log));
        var rows = await folders.ReadAsync(default, default).ToListAsync();
        Assert.Equal(longer.Rows.Select(static row => row.Checksum), rows.Select(static row => row.Checksum));
    }

    [Fact]
    public async Task Folders_that_do_not_belong_together_are_rejected()
    {
        string own = await _folders.CreateAsync(1, _log.Create("/production"), commit: 6);
        string standalone = _folders.NewPath();
        await Start(standalone).DisposeAsync();

        AssertRejected("different ensembles", own, await _folders.CreateAsync(2, TestLog.Found()));
        AssertRejected("different histories", own, await _folders.CreateAsync(2, _log.Elect(9).Create("/staging")));
        AssertRejected("can only be read alone", own, standalone);
        AssertRejected("contains no log.db", own, _folders.NewPath());
    }

    [Fact]
    public async Task Folder_that_awaits_its_data_is_no_empty_service()
    {
        string empty = await _folders.CreateAsync(2, _log with { Rows = [] }, commit: 0, folderId: 77);
        AssertRejected("has not received any yet", empty);
        using var folders = Open(empty, await _folders.CreateAsync(1, _log));
        Assert.Equal((_log.Tail, false), (folders.Chosen.ReadTail(), folders.HasAllWrites));
    }

    [Fact]
    public async Task Interrupted_installation_is_read_as_a_start_would_complete_it()
    {
        string path = await _folders.CreateAsync(1, _log);
        string received = await _folders.CreateAsync(1, _log.Create("/received"));
        await Start(received).DisposeAsync();
        IncomingFiles.Accept(path, received);
        using var folders = Open(path);
        Assert.NotNull((await LoadAsync(folders)).State.Tree.Find("/received"u8));
    }

    private static void AssertRejected(string cause, params string[] paths) =>
        Assert.Contains(cause, Assert.Throws<DataFolderException>(() => Open(paths)).Message);
}
