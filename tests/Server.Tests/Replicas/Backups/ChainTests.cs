using System.Buffers.Binary;
using System.Text;
using System.Text.RegularExpressions;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Tree;
using Coordination.Server.Backups;
using Coordination.Server.Tests.Hosting;
using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;
using Coordination.Storage.Folders;

namespace Coordination.Server.Tests.Replicas.Backups;

/// <summary>What a restore makes of the copies of backups and change files.</summary>
public sealed class ChainTests : IAsyncLifetime
{
    private readonly RecordedService _service = new();
    private readonly List<string> _losses = [], _warnings = [];

    // A backup, and two change files.
    public async ValueTask InitializeAsync() => await _service.SaveAsync("/a", "/b", "/c");

    public async ValueTask DisposeAsync() => await _service.DisposeAsync();

    [Fact]
    public async Task Each_moment_is_restored_across_leaders_and_backups()
    {
        var random = new Random(84);
        var moments = new List<(ReplayLimit Limit, TreeDigest Tree)>();
        for (int step = 0; step < 30; step++)
        {
            string path = $"/a/{random.Next(4)}";
            long zxid = await _service.WriteAsync(_service.Replica.State.Tree.Find(Writes.Utf8(path)) is null ? Writes.Create(path)
                : random.Next(2) == 0 ? Writes.Delete(path) : Writes.Multi(Writes.Delete(path), Writes.Create(path, $"{step}")));
            var limit = step % 2 == 0 ? new ReplayLimit(zxid) : new ReplayLimit(Time: _service.Time.GetUtcNow());
            moments.Add((limit, TreeDigest.Of(_service.Replica.State.Tree)));
            if (step % 5 == 4)
                _service.Lead($"leader{step % 3}");
            if (step % 3 != 2)
                continue;
            await _service.RecordAsync();
            await _service.CopyAsync();
        }
        foreach (var (limit, expected) in moments.Append((default, moments[^1].Tree)))
            Assert.True(expected.IsEqualTo(TreeDigest.Of(await RestoreTreeAsync(limit))), $"{limit}");
        Assert.Empty(_losses);
    }

    [Fact]
    public async Task New_leader_continues_the_chain_before_its_backup_is_copied()
    {
        await _service.WriteAsync(Writes.Create("/d"));
        _service.Lead("second");
        await _service.SaveAsync("/e");
        File.Delete(Copies("*.backup")[^1]);
        Assert.Equal("a b c d e", await RestoreAsync());
        Assert.Empty(_losses);
    }

    [Fact]
    public async Task Gap_is_a_loss_unless_a_backup_follows_it()
    {
        long zxid = _service.Replica.LastZxid;
        await _service.SaveAsync("/d");
        File.Delete(Copies("*.changes")[^2]);
        Assert.Equal("a b", await RestoreAsync(last: Copies("*.changes")[^2]));
        Assert.Empty(_losses);
        Assert.Equal("a b", await RestoreAsync());
        Assert.Contains("has a gap", Assert.Single(_losses));

        await _service.BackUpAsync();
        await _service.CopyAsync();
        Assert.Equal("a b c d", await RestoreAsync());
        Assert.Single(_losses);
        Assert.Equal("a b", await RestoreAsync(new ReplayLimit(zxid)));
        Assert.Equal(2, _losses.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Fork_needs_a_choice_and_mixes_no_histories(bool hasOnlyLongerBackup)
    {
        await _service.WriteAsync(Writes.Create("/d"));
        await using var clone = await _service.CloneAsync();
        for (int i = 0; hasOnlyLongerBackup && i < 5; i++)
            await clone.WriteAsync(Writes.Set("/a", "test"));
        string[] before = Copies("*");
        await clone.SaveAsync("/staging");
        string staging = Copies("*.backup")[^1];
        if (hasOnlyLongerBackup)
            File.Delete(Copies("*.changes").Except(before).Single());
        before = Copies("*");
        _service.Time.Advance(TimeSpan.FromHours(1));
        await _service.WriteAsync(Writes.Create("/e"));
        await _service.SaveAsync("/f");
        string original = Copies("*").Except(before).Single();

        var fork = await Assert.ThrowsAsync<InvalidBackupException>(() => RestoreAsync());
        Assert.Contains("have a fork", fork.Message);
        Assert.Contains(Path.GetFileName(original), fork.Message);
        Assert.Equal("a b c d e f", await RestoreAsync(last: original));
        Assert.Equal("a b c d staging", await RestoreAsync(last: staging));
        Assert.Equal("a b c d e f", await RestoreAsync(new ReplayLimit(Time: _service.Time.GetUtcNow()), last: original));
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(1, 5)]
    [InlineData(1000, 5)]
    public async Task Failover_continues_the_history_without_its_lost_rows(int epochs, int furtherLostWrites)
    {
        // Only the file with the lost rows has this write.
        await _service.WriteAsync(Writes.Create("/d"));
        var moment = new ReplayLimit(Time: _service.Time.GetUtcNow());
        await using var standby = await _service.CloneAsync();
        for (int i = 0; i < furtherLostWrites; i++)
            await _service.WriteAsync(Writes.Set("/a", "lost"));
        await _service.SaveAsync("/lost");
        string lost = Copies("*.changes")[^1];
        _service.Time.Advance(TimeSpan.FromHours(1));
        await standby.SkipAsync(epochs);
        await standby.SaveAsync("/e");

        Assert.Equal("a b c d e", await RestoreAsync());
        Assert.Contains(Path.GetFileName(lost), Assert.Single(_warnings));
        Assert.Equal("a b c d", await RestoreAsync(moment));
        Assert.Equal("a b c d lost", await RestoreAsync(last: lost));
        File.Delete(Copies("*.backup")[^1]);
        Assert.Equal("a b c d e", await RestoreAsync());
        Assert.Empty(_losses);
    }

    [Fact]
    public async Task Second_failover_keeps_the_rows_that_only_the_first_has_lost()
    {
        await using var first = await _service.CloneAsync();
        await _service.SaveAsync("/d");
        await using var second = await _service.CloneAsync();
        await _service.SaveAsync("/lost");
        await first.SkipAsync(epochs: 5);
        await first.SaveAsync("/first");
        _service.Time.Advance(TimeSpan.FromHours(1));
        await second.SkipAsync(epochs: 10);
        await second.SaveAsync("/second");
        Array.ForEach(Copies("*.backup")[1..], File.Delete);

        Assert.Equal("a b c d second", await RestoreAsync());
        Assert.Empty(_losses);
    }

    [Fact]
    public async Task Skip_without_a_loss_continues_the_chain()
    {
        await _service.SkipAsync(epochs: 1000);
        _service.Lead("first");
        await _service.SaveAsync("/d");

        Assert.Equal("a b c d", await RestoreAsync());
        Assert.Single(Copies("*.backup"));
        Assert.Empty(_losses.Concat(_warnings));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Copy_of_an_ensemble_or_of_a_running_database_is_no_failover(bool isEnsemble)
    {
        await using var clone = await _service.CloneAsync();
        await _service.SaveAsync("/d");
        await clone.SkipAsync(epochs: 1000, isEnsemble);
        if (!isEnsemble)
            await _service.SaveAsync("/e");
        await clone.SaveAsync("/staging");

        Assert.Contains("have a fork", (await Assert.ThrowsAsync<InvalidBackupException>(() => RestoreAsync())).Message);
    }

    [Fact]
    public async Task Time_in_the_future_is_ignored_with_a_warning_and_needs_a_choice_when_it_has_passed()
    {
        _service.ClockError = TimeSpan.FromDays(1);
        await _service.SaveAsync("/d");
        await _service.BackUpAsync();
        _service.ClockError = TimeSpan.Zero;
        await _service.WriteAsync(Writes.Create("/e"));
        var moment = new ReplayLimit(Time: _service.Time.GetUtcNow());
        await _service.SaveAsync("/mistake");
        Assert.Equal("a b c d e", await RestoreAsync(moment));
        Assert.Contains("in the future", Assert.Single(_warnings));

        _service.Time.Advance(TimeSpan.FromDays(2));
        Assert.Equal(["a b c", "a b c d e"], await FollowAdviceAsync(moment));
        Assert.Empty(_losses);
    }

    [Fact]
    public async Task Clock_that_was_behind_needs_a_choice()
    {
        var moment = new ReplayLimit(Time: _service.Time.GetUtcNow());
        await _service.SaveAsync("/d");
        _service.ClockError = TimeSpan.FromDays(-1);
        await _service.SaveAsync("/e");
        Assert.Equal(["a b c", "a b c d e"], await FollowAdviceAsync(moment));
    }

    [Fact]
    public async Task Slightly_different_clocks_give_the_earlier_state_and_a_warning()
    {
        var moment = new ReplayLimit(Time: _service.Time.GetUtcNow().AddMilliseconds(950));
        await _service.WriteAsync(Writes.Create("/d"));
        _service.ClockError = TimeSpan.FromMilliseconds(-1100);
        await _service.SaveAsync("/e");
        Assert.Equal("a b c", await RestoreAsync(moment));
        Assert.Contains("clocks of the silos differ", Assert.Single(_warnings));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    public async Task Backup_from_the_future_is_no_fork_and_hides_none(int daysOfNext)
    {
        foreach (int days in (int[])[1, daysOfNext])
        {
            await _service.WriteAsync(Writes.Create($"/day{days}"));
            _service.ClockError = TimeSpan.FromDays(days);
            await _service.BackUpAsync();
            await _service.CopyAsync();
        }
        if (daysOfNext == 0)
            Assert.Equal("a b c day0 day1", await RestoreAsync());
        else
            Assert.Contains("have a fork", (await Assert.ThrowsAsync<InvalidBackupException>(() => RestoreAsync())).Message);
        Assert.Contains("in the future", Assert.Single(_warnings));
    }

    [Theory]
    [InlineData("first")]
    [InlineData("second")]
    public async Task Idle_time_before_a_backup_is_no_gap(string leader)
    {
        await _service.WriteAsync(Writes.Create("/zookeeper/orleans"));
        var moment = new ReplayLimit(Time: _service.Time.GetUtcNow());
        _service.Time.Advance(TimeSpan.FromHours(1));
        await _service.WriteAsync(Writes.Create("/zookeeper/orleans/members"));
        _service.Lead(leader);
        _service.Recorder.NeedsBackup(default);
        await _service.BackUpAsync();
        await _service.RecordAsync();
        await _service.CopyAsync();
        Assert.Equal("a b c", await RestoreAsync(moment));
        Assert.Empty(_losses);
        Assert.Empty((await BackupCatalog.ReadAsync(_service.Bucket, service: null, default)).FindGaps());
    }

    [Fact]
    public async Task Several_services_need_a_choice()
    {
        await using var other = new RecordedService(_service.Time) { Bucket = _service.Bucket };
        other.Lead("first", service: "00000002");
        await other.SaveAsync("/other");
        var failure = await Assert.ThrowsAsync<InvalidBackupException>(() => RestoreAsync());
        Assert.Matches("(?s)2 services.*shop-00000002.*shop-5f0c9a1e", failure.Message);
        Assert.Equal("a b c", await RestoreAsync(service: "shop-5f0c9a1e"));
        Assert.Equal("other", await RestoreAsync(service: "00000002"));
        await Assert.ThrowsAsync<InvalidBackupException>(() => RestoreAsync(service: "00000003"));
    }

    [Theory]
    [InlineData("*.backup", "a b c d")]
    [InlineData("*.changes", "a b c")]
    public async Task Truncated_file_is_reported_and_the_others_are_used(string pattern, string expected)
    {
        await _service.BackUpAsync();
        await _service.SaveAsync("/d");
        string file = Copies(pattern)[^1];
        File.WriteAllBytes(file, File.ReadAllBytes(file)[..^1]);
        Assert.Equal(expected, await RestoreAsync());
        Assert.StartsWith($"{file} is incomplete", Assert.Single(_losses));
    }

    [Fact]
    public async Task Restore_needs_a_backup_from_before_its_limit()
    {
        var early = await Assert.ThrowsAsync<InvalidBackupException>(() => RestoreAsync(new ReplayLimit(Zxid: 1)));
        Assert.Contains("no intact backup from before --until", early.Message);
        File.Delete(Assert.Single(Copies("*.backup")));
        await Assert.ThrowsAsync<InvalidBackupException>(() => RestoreAsync());
    }

    [Fact]
    public async Task Change_file_is_rejected_after_any_change_of_a_byte_or_of_its_length()
    {
        await _service.WriteAsync(Writes.Create("/d"));
        await _service.SaveAsync("/e");
        byte[] intact = File.ReadAllBytes(Copies("*.changes")[^1]);
        var random = new Random(84);
        int files = 0;
        AssertRejected([.. intact, 0]);
        for (int i = 0; i < intact.Length; i++)
        {
            AssertRejected(intact[..i]);
            AssertRejected([.. intact[..i], (byte)(intact[i] ^ random.Next(1, 256)), .. intact[(i + 1)..]]);
        }

        void AssertRejected(byte[] bytes)
        {
            string file = _service.PathOf($"{files++}");
            File.WriteAllBytes(file, bytes);
            Assert.Throws<InvalidBackupException>(() => ChangeReader.Verify(file, default));
        }
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Random_fields_with_valid_checksums_give_an_error_or_consecutive_rows()
    {
        string file = Copies("*.changes")[0];
        byte[] intact = File.ReadAllBytes(file);
        var random = new Random(84);
        int accepted = 0;
        for (int i = 0; i < 500; i++)
        {
            byte[] bytes = [.. intact];
            random.NextBytes(bytes.AsSpan(random.Next(ChangeHeader.Length + ChangeHeader.RowPrefixLength), random.Next(1, 9)));
            // The file has one row. Its hash ends the file, and precedes the hash of the header.
            long hash = ChangeHeader.Hash(bytes.AsSpan(ChangeHeader.Length..^sizeof(long)));
            const int headerHash = ChangeHeader.Length - sizeof(long);
            BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(^sizeof(long)), hash);
            BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(headerHash - sizeof(long)), hash);
            BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(headerHash), ChangeHeader.Hash(bytes.AsSpan(0, headerHash)));
            File.Delete(file);
            File.WriteAllBytes(file, bytes);
            try
            {
                var catalog = await BackupCatalog.ReadAsync(_service.Bucket, service: null, default);
                var search = new ChainSearch(catalog, limit: default, static loss => throw new InvalidBackupException(loss));
                var chain = await search.RunAsync(last: null, default);
                Assert.Equal([1L, 2L], chain.ReadRows().Select(row => row.Position - chain.Backup.To.Position));
                accepted++;
            }
            catch (InvalidBackupException failure)
            {
                Assert.Contains(ChangeHeader.Suffix, failure.Message);
            }
        }
        Assert.InRange(accepted, 1, 250);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Random_names_in_the_leaders_folder_lose_no_write()
    {
        var random = new Random(84);
        string[] names = [.. _service.Find("*").Select(static file => Path.GetFileName(file))];
        string[] insertions = ["", "-", ".", "0", "9", "f", "Z", " ", "99999999999999999999", ".copied", ".changes"];
        for (int i = 0; i < 1000; i++)
        {
            string name = names[random.Next(names.Length)];
            int start = random.Next(1, name.Length);
            int end = Math.Min(name.Length, start + random.Next(12));
            File.WriteAllBytes(_service.PathOf($"first/{name[..start]}{random.GetItems(insertions, 1)[0]}{name[end..]}"), []);
        }
        string[] garbage = _service.Find("*");

        _service.Lead("first");
        await _service.WriteAsync(Writes.Create("/d"));
        await _service.RecordAsync();

        Array.ForEach(garbage, File.Delete);
        await _service.CopyAsync();
        Assert.Equal("a b c d", await RestoreAsync());
    }

    private string[] Copies(string pattern) => [.. Directory.GetFiles(_service.Bucket, pattern).Order(StringComparer.Ordinal)];

    // Returns the results of both choices that the error offers.
    private async Task<string[]> FollowAdviceAsync(ReplayLimit moment)
    {
        var failure = await Assert.ThrowsAsync<InvalidBackupException>(() => RestoreAsync(moment));
        long ZxidOf(string option) => Convert.ToInt64(Regex.Match(failure.Message, $@"{option} (0x\w+)").Groups[1].Value, 16);
        string earlier = await RestoreAsync(new ReplayLimit(ZxidOf("--before") - 1));
        return [earlier, await RestoreAsync(new ReplayLimit(ZxidOf("--until")))];
    }

    // Returns the children of the root.
    private async Task<string> RestoreAsync(ReplayLimit limit = default, string? last = null, string? service = null)
    {
        var names = new List<string>();
        foreach (var child in (await RestoreTreeAsync(limit, last, service)).Root.Children)
            names.Add(Encoding.UTF8.GetString(child.Name));
        return string.Join(' ', names.Except(["zookeeper"]).Order(StringComparer.Ordinal));
    }

    private async Task<ZnodeTree> RestoreTreeAsync(ReplayLimit limit, string? last = null, string? service = null)
    {
        var catalog = await BackupCatalog.ReadAsync(_service.Bucket, service, default);
        var now = _service.Time.GetUtcNow();
        var times = limit.Time is { } time ? new TimeSearch(time, now) : null;
        var search = new ChainSearch(catalog, limit, _losses.Add) { Now = now, OnWarning = _warnings.Add, Times = times };
        var chain = await search.RunAsync(Path.GetFileName(last), default);
        _warnings.AddRange(times?.Warnings ?? []);
        await using var file = File.OpenRead(chain.Backup.Path);
        using var backup = await BackupReader.OpenAsync(file, file.Name, default);
        var restoration = new Restoration(backup, _service.Time) { Chain = chain, Until = times?.Decide() ?? limit.Zxid };
        using var target = new TempFolder();
        await FolderRestore.RunAsync(target.Path, await restoration.CreateAsync(default), default);
        await using var store = DataFolder.Open(target.Path, Genesis.State, []);
        var replica = await ReplicaLoader.LoadAsync(Guid.NewGuid(), store.Log, store.Checkpoint, listener: null, default);
        Assert.Equal(replica.State.Tree.Count, restoration.Znodes);
        return replica.State.Tree;
    }
}
