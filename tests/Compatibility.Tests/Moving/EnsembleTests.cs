using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Compatibility.Tests.Moving.Servers;
using Coordination.Inspection.Control;
using Coordination.Migration.Files;
using Coordination.Migration.Following;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>The folders of several servers.</summary>
public sealed class EnsembleTests : IDisposable
{
    private const string Missing = "Other servers may have later transactions: name the folders of a majority";

    private readonly ServerFiles _first = new();
    private readonly ServerFiles _second = new();

    public void Dispose()
    {
        _first.Dispose();
        _second.Dispose();
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 1)]
    public async Task Highest_zxid_is_imported_whatever_the_epochs_are(int firstEpoch, int secondEpoch)
    {
        var server = new ModelServer();
        server.Create("/a");
        Write(_first, server, firstEpoch);
        server.Create("/b");
        Write(_second, server, secondEpoch);
        var imported = await ImportedData.ReadAsync(_first.Path, _second.Path);
        imported.AssertEqual(server, "");
        Assert.Empty(imported.Warnings);
        Assert.Equal(server.Transactions[^1..], ReadMissing(followed: server.Zxid - 1));
    }

    [Fact]
    public async Task Torn_snapshot_does_not_make_a_server_the_latest()
    {
        var server = new ModelServer();
        server.Create("/a");
        Write(_first, server, epoch: 1);
        server.Create("/b");
        Write(_second, server, epoch: 1);
        File.WriteAllBytes(Path.Combine(_first.VersionFolder, $"snapshot.{server.Zxid + 5:x}"), "ZKSN"u8.ToArray());
        (await ImportedData.ReadAsync(_first.Path, _second.Path)).AssertEqual(server, "");
        Assert.Equal(server.Transactions[^1..], ReadMissing(followed: server.Zxid - 1));

        // Nor does it hide the transactions of its own server.
        Write(_first, server, epoch: 1);
        Assert.Equal(server.Transactions[^1..], ReadMissing(followed: server.Zxid - 1));
    }

    [Fact]
    public async Task Intact_snapshot_of_a_leader_makes_a_server_the_latest()
    {
        var server = new ModelServer();
        server.Create("/a");
        Write(_second, server, epoch: 1);
        server.Create("/b");
        Write(_first, server, epoch: 1);
        server.Create("/c");
        _second.WriteSnapshot(server);
        (await ImportedData.ReadAsync(_first.Path, _second.Path)).AssertEqual(server, "");
        Assert.Contains("Import the folders instead", Assert.Throws<IOException>(() => ReadMissing(server.Zxid - 2)).Message);
    }

    [Fact]
    public void Takeover_reads_the_log_although_another_server_has_begun_an_epoch()
    {
        var server = new ModelServer();
        server.Create("/a");
        long followed = server.Zxid;
        Write(_first, server, epoch: 2);
        server.Create("/b");
        Write(_second, server, epoch: 1);
        server.BeginEpoch(2);
        _first.WriteSnapshot(server);
        Assert.Equal(server.Transactions[^1..], ReadMissing(followed));
    }

    [Fact]
    public async Task Damaged_server_fails_the_import_unless_another_has_its_zxid()
    {
        var server = new ModelServer();
        server.Create("/a");
        Write(_second, server, epoch: 1);
        server.Create("/b");
        Write(_first, server, epoch: 1);
        File.WriteAllBytes(Directory.GetFiles(_first.VersionFolder, "snapshot.*").Single(), []);
        await Assert.ThrowsAsync<DamagedFileException>(() => ImportedData.ReadAsync(_first.Path, _second.Path));

        Write(_second, server, epoch: 1);
        (await ImportedData.ReadAsync(_first.Path, _second.Path)).AssertEqual(server, "");
        (await ImportedData.ReadAsync(_second.Path, _first.Path)).AssertEqual(server, "");
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public async Task Wiped_server_or_one_without_its_logs_does_not_count(int epoch, bool hasLog)
    {
        var server = new ModelServer();
        server.Create("/a");
        Write(_first, server, epoch);
        if (!hasLog)
            File.Delete(Directory.GetFiles(_first.VersionFolder, "log.*").Single());
        Write(_second, server, epoch: 1);
        string warning = Assert.Single((await ImportedData.ReadAsync(_first.Path, _second.Path)).Warnings);
        Assert.EndsWith($"because {_first.Path} is empty or has no transaction log. {Missing}", warning);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(2_000_000)]
    public async Task Import_begins_above_every_epoch_and_below_the_limit_of_doubles(int epoch)
    {
        var server = new ModelServer();
        server.Create("/a");
        Write(_first, server, epoch);
        server.Create("/b");
        Write(_second, server, epoch: 1);
        Assert.InRange((await ImportedData.ReadAsync(_first.Path, _second.Path)).FirstZxid, (epoch + 1L) << 32, (1L << 53) - 1);
    }

    [Fact]
    public async Task Verify_compares_the_server_that_was_imported()
    {
        var server = new ModelServer();
        server.Create("/a");
        Write(_first, server, epoch: 1);
        server.Create("/b");
        Write(_second, server, epoch: 1);
        using var data = new TemporaryDirectory();
        var ofOne = await Migrate.ExpectAsync(1, null, "import", _first.Path, "--data-dir", data.Path);
        Assert.Contains("--accept-loss", ofOne.Error);
        await Migrate.ExpectAsync(0, null, "import", _first.Path, _second.Path, "--data-dir", data.Path);

        await Migrate.ExpectAsync(0, null, "verify", _first.Path, _second.Path, "--data-dir", data.Path);
        await Migrate.ExpectAsync(0, null, "verify", _second.Path, _first.Path, "--data-dir", data.Path);
        await Migrate.ExpectAsync(4, null, "verify", _first.Path, "--data-dir", data.Path);
        var missing = await Migrate.ExpectAsync(1, null, "verify", _second.Path, "missing-folder", "--data-dir", data.Path);
        Assert.Contains("missing-folder", missing.Error);
    }

    [Theory]
    [InlineData(null, 1, true)]
    [InlineData(null, 2, false)]
    [InlineData(1, 1, false)]
    [InlineData(3, 2, false)]
    [InlineData(4, 2, true)]
    public async Task Folders_of_a_minority_give_a_warning(int? voters, int folders, bool isWarned)
    {
        var server = new ModelServer();
        // Versions before 3.5 have no such znode.
        if (voters is not null)
        {
            var lines = Enumerable.Range(1, voters.Value).Select(static i => $"server.{i}=host{i}:2888:3888:participant;2181");
            server.Create(
                "/zookeeper/config", string.Join('\n', [.. lines, "server.9=host9:2888:3888:observer;2181", "version=0"]));
        }
        server.Create("/a");
        ServerFiles[] files = [_first, _second];
        foreach (var written in files[..folders])
            Write(written, server, epoch: 1);
        var imported = await ImportedData.ReadAsync([.. files[..folders].Select(static written => written.Path)]);
        if (isWarned)
            Assert.EndsWith(Missing, Assert.Single(imported.Warnings));
        else
            Assert.Empty(imported.Warnings);
    }

    [Fact]
    public void Last_zxid_is_found_before_an_empty_log()
    {
        var server = new ModelServer();
        server.Create("/a");
        Write(_first, server, epoch: 1);
        File.WriteAllBytes(Path.Combine(_first.VersionFolder, $"log.{server.Zxid + 1:x}"), []);
        Assert.Equal(server.Zxid, ServerFolder.Open(_first.Path, null).ReadLastTransaction().Zxid);
    }

    [Fact]
    public async Task Same_server_counts_once()
    {
        var server = new ModelServer();
        server.Create("/a");
        Write(_first, server, epoch: 1);
        Assert.EndsWith(Missing, Assert.Single((await ImportedData.ReadAsync(_first.Path, _first.VersionFolder)).Warnings));

        Write(_second, server, epoch: 1);
        File.WriteAllText(Path.Combine(_first.Path, "myid"), "2\n");
        File.WriteAllText(Path.Combine(_second.Path, "myid"), "2");
        Assert.EndsWith(Missing, Assert.Single((await ImportedData.ReadAsync(_first.Path, _second.Path)).Warnings));
    }

    private List<byte[]> ReadMissing(long followed)
    {
        var folders = new ZooKeeperFolders([ServerFolder.Open(_first.Path, null), ServerFolder.Open(_second.Path, null)]);
        var status = new FollowerStatus(HasTakenOver: false, followed);
        return MissingTransactions.Decode(MissingTransactions.Read(folders, status, default).Encoded);
    }

    private static void Write(ServerFiles files, ModelServer server, int epoch)
    {
        files.WriteSnapshot(new ModelServer());
        files.WriteLog(server.Transactions);
        File.WriteAllText(Path.Combine(files.VersionFolder, "currentEpoch"), $"{epoch}\n");
    }
}
