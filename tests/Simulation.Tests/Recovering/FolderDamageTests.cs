using Coordination.Ensemble.Recovering;
using Coordination.Server;
using Coordination.Storage;
using Coordination.Storage.Folders;
using static Coordination.Simulation.Tests.Recovering.TestFolders;

namespace Coordination.Simulation.Tests.Recovering;

/// <summary>What commands report about damaged folders, and what they read if the operator accepts the loss.</summary>
public sealed class FolderDamageTests : IDisposable
{
    private readonly TestFolders _folders = new();
    // The order 20 is row 23, and the last one is row 42.
    private readonly TestLog _log = TestLog.Found().CreateOrders(40);
    private readonly List<string> _damage = [];

    public void Dispose() => _folders.Dispose();

    [Theory]
    [InlineData(0, 22)]
    [InlineData(30, 42)]
    public async Task Lost_frame_is_reported_and_read_as_far_as_possible(int checkpoint, long end)
    {
        string path = await _folders.CreateAsync(1, _log, checkpoint: checkpoint);
        var (segment, body) = DataFiles.FindInLog(path, _log.Rows[22].Body.Span)!.Value;
        DataFiles.Write(segment, body - 20, new byte[40]);
        string[] before = Hashes(path);
        using (var folders = Accept(path))
            Assert.Equal(end, (await LoadAsync(folders)).Tail.Position);
        Assert.EndsWith(".segment is damaged: rows or votes after position 22 are lost", Assert.Single(_damage));
        Assert.Equal(before, Hashes(path));
    }

    [Fact]
    public async Task Interrupted_last_commit_is_no_damage()
    {
        string path = await _folders.CreateAsync(1, _log);
        DataFiles.DamageLog(path, "/order-39");
        using var folders = Open(path);
        Assert.Equal(41, folders.Chosen.ReadTail().Position);
    }

    [Theory]
    [InlineData(0, 22)]
    [InlineData(30, 42)]
    public async Task Damaged_row_loses_later_ones_unless_the_checkpoint_has_it(int checkpoint, long end)
    {
        string path = await _folders.CreateAsync(1, _log, checkpoint: checkpoint);
        await Start(path).DisposeAsync();
        DataFiles.DamageLog(path, "/order-20");
        using var folders = Accept(path);
        Assert.Contains("position 23 is corrupt", Assert.Single(_damage));
        Assert.Equal(end, (await LoadAsync(folders)).Tail.Position);
        Assert.Equal(22, await folders.ReadAsync(default, default).CountAsync());
        await Assert.ThrowsAsync<LogHistoryChangedException>(
            async () => await folders.ReadAsync(TestLog.Found().Tail, default).CountAsync());
    }

    [Theory]
    [InlineData(42, 0, "lacks the committed row 42")]
    [InlineData(2, 42, "one of them may be an older copy")]
    public async Task Commit_and_checkpoint_prove_the_loss_of_the_last_row(int commit, int checkpoint, string cause)
    {
        string path = await _folders.CreateAsync(1, _log, commit, checkpoint);
        DataFiles.DamageLog(path, "/order-39");
        using var folders = FolderSet.Open([path], needsCheckpoint: false, _damage.Add, default);
        Assert.Contains(cause, Assert.Single(_damage));
    }

    [Fact]
    public async Task Damaged_and_given_up_folders_are_no_voters()
    {
        string givenUp = await _folders.CreateAsync(1, _log);
        MemberFile.Read(givenUp)!.GivenUp().Write(givenUp);
        string destroyed = await _folders.CreateAsync(2, _log);
        Damage(destroyed, "log.db", "SQLite format");
        string intact = await _folders.CreateAsync(3, _log);

        using var folders = Accept(givenUp, destroyed, intact);

        Assert.Equal(2, _damage.Count);
        Assert.Equal((intact, 1, false), (folders.Chosen.Path, folders.Voters, folders.HasAllWrites));
    }

    [Fact]
    public async Task Checkpoint_is_read_without_the_segments_but_not_beside_other_folders()
    {
        string path = await _folders.CreateAsync(1, _log, checkpoint: 30);
        Directory.Delete(Path.GetDirectoryName(DataFiles.Bounds(path))!, recursive: true);
        using (var alone = Accept(path))
            Assert.Equal(30, (await LoadAsync(alone)).Tail.Position);
        Assert.Matches("segments-.* is missing", Assert.Single(_damage));

        string intact = await _folders.CreateAsync(2, _log);
        using var both = Accept(path, intact);
        Assert.Equal(intact, Assert.Single(both.Folders).Path);
    }

    [Fact]
    public async Task Log_is_read_without_its_checkpoint()
    {
        string path = await _folders.CreateAsync(1, _log);
        File.Delete(Path.Combine(path, "checkpoint.db"));
        Assert.Contains("checkpoint.db is missing", Assert.Throws<DataFolderException>(() => Accept(path)).Message);
        using var folders = FolderSet.Open([path], needsCheckpoint: false, Assert.Fail, default);
        Assert.Equal(42, await folders.ReadAsync(default, default).CountAsync());
    }

    [Theory]
    [InlineData("*.segment", false, 1)]
    [InlineData("*.segment", true, 2)]
    [InlineData("log.db", true, 3)]
    [InlineData("checkpoint.db", true, 3)]
    public async Task Command_accepts_only_what_a_start_loads_after_random_damage(string pattern, bool isStopped, int seed)
    {
        string original = await _folders.CreateAsync(1, _log, commit: 30, checkpoint: 30);
        if (isStopped)
            await Start(original).DisposeAsync();
        var random = new Random(seed);
        int rejected = 0;
        for (int run = 0; run < 40; run++)
        {
            string path = _folders.Copy(original);
            string file = Directory.GetFiles(path, pattern, SearchOption.AllDirectories).Single();
            byte[] bytes = File.ReadAllBytes(file);
            bytes[random.Next(bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1)] ^= (byte)random.Next(1, 256);
            File.WriteAllBytes(file, bytes);
            if (await TryReadAsync(path) is not { } tail)
            {
                rejected++;
                continue;
            }
            await using var started = Start(path);
            Assert.Equal(tail, (await ReplicaLoader.LoadAsync(Guid.Empty, started.Log, started.Checkpoint, null, default)).Tail);
            Assert.InRange(tail.Position, 41, 42);
        }
        Assert.NotEqual(0, rejected);
    }

    private FolderSet Accept(params string[] paths) => FolderSet.Open(paths, needsCheckpoint: true, _damage.Add, default);

    private async Task<LogTail?> TryReadAsync(string path)
    {
        _damage.Clear();
        try
        {
            using var folders = Accept(path);
            var replica = await LoadAsync(folders);
            return _damage.Count == 0 ? replica.Tail : null;
        }
        catch (Exception failure) when (failure is DataFolderException or LogCorruptException)
        {
            return null;
        }
    }
}
