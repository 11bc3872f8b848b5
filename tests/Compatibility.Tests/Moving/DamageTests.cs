using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Migration;
using Coordination.Migration.Files;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>Files that are damaged, truncated or missing.</summary>
public sealed class DamageTests : IDisposable
{
    private readonly ServerFiles _files = new();
    private readonly ModelServer _server = new();

    public DamageTests()
    {
        _server.OpenSession(5, 4000);
        _server.Create("/a", "data", "10.0.0.1");
        _server.Create("/a/b");
    }

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("")]
    [InlineData(".gz")]
    public async Task Truncated_snapshot_is_reported_wherever_it_ends(string extension)
    {
        string path = _files.WriteSnapshot(_server);
        _files.WriteLog(_server.Transactions);
        if (extension != "")
            ServerFiles.Compress(path);
        path += extension;
        byte[] content = File.ReadAllBytes(path);
        // Without the digest, the snapshot is one of ZooKeeper 3.5. gzip ends with a checksum of its own.
        int restLength = extension == "" ? 33 : 10;
        for (int length = 0; length < content.Length; length++)
        {
            if (extension == "" ? length == content.Length - restLength : length >= content.Length - restLength)
                continue;
            File.WriteAllBytes(path, content[..length]);
            var failure = await Assert.ThrowsAsync<DamagedFileException>(() => ImportedData.ReadAsync(_files.Path));
            Assert.StartsWith($"{path} is damaged at byte ", failure.Message);
            Assert.InRange(failure.Offset, 0, extension == "" ? length : long.MaxValue);
        }
    }

    [Fact]
    public async Task Changed_byte_in_a_snapshot_is_reported()
    {
        string path = _files.WriteSnapshot(_server);
        _files.WriteLog(_server.Transactions);
        byte[] content = File.ReadAllBytes(path);
        for (int i = 0; i < content.Length; i++)
        {
            byte[] changed = [.. content];
            changed[i] ^= 0x10;
            File.WriteAllBytes(path, changed);
            await Assert.ThrowsAsync<DamagedFileException>(() => ImportedData.ReadAsync(_files.Path));
        }
    }

    [Fact]
    public async Task Older_snapshot_is_used_when_the_latest_is_damaged()
    {
        _files.WriteSnapshot(_server);
        _server.Create("/c");
        string latest = _files.WriteSnapshot(_server);
        File.WriteAllBytes(latest, File.ReadAllBytes(latest)[..^1]);
        string log = _files.WriteLog(_server.Transactions);
        var imported = await ImportedData.ReadAsync(_files.Path);
        imported.AssertEqual(_server, "");
        Assert.StartsWith($"{latest} is damaged at byte ", Assert.Single(imported.Warnings));

        // Without the transactions between the snapshots, the import would lose them.
        File.Delete(log);
        _server.Create("/d");
        _files.WriteLog(_server.Transactions[^1..]);
        Assert.Contains(latest, (await Assert.ThrowsAsync<DamagedFileException>(() => ImportedData.ReadAsync(_files.Path))).Message);
    }

    [Fact]
    public async Task Damaged_snapshot_of_a_leader_is_reported_although_the_log_begins_an_epoch()
    {
        _files.WriteSnapshot(_server);
        _files.WriteLog(_server.Transactions);
        _server.Create("/only-in-the-snapshot");
        string received = _files.WriteSnapshot(_server);
        File.WriteAllBytes(received, File.ReadAllBytes(received)[..^1]);
        _server.BeginEpoch(2);
        _server.Create("/later");
        _files.WriteLog(_server.Transactions[^1..]);
        var failure = await Assert.ThrowsAsync<DamagedFileException>(() => ImportedData.ReadAsync(_files.Path));
        Assert.Contains(received, failure.Message);
    }

    [Fact]
    public async Task Log_ends_before_an_incomplete_transaction()
    {
        _files.WriteSnapshot(new ModelServer());
        string path = _files.WriteLog(_server.Transactions, zeros: 0);
        byte[] content = File.ReadAllBytes(path);
        int last = _server.Transactions[^1].Length + 13;
        for (int length = content.Length - last + 1; length < content.Length; length++)
        {
            // ZooKeeper fills its logs with zeros in advance.
            foreach (int zeros in (int[])[0, content.Length - length])
            {
                File.WriteAllBytes(path, [.. content[..length], .. new byte[zeros]]);
                var imported = await ImportedData.ReadAsync(_files.Path);
                Assert.Equal(_server.Zxid - 1, imported.LastZxid);
                Assert.False(imported.Znodes.ContainsKey("/a/b"));
                if (length >= content.Length - last + 12)
                    Assert.Contains($"at byte {content.Length - last}", Assert.Single(imported.Warnings));
            }
        }
    }

    [Fact]
    public async Task Changed_transaction_is_reported_with_its_offset()
    {
        _files.WriteSnapshot(new ModelServer());
        string path = _files.WriteLog(_server.Transactions);
        byte[] content = File.ReadAllBytes(path);
        int second = 16 + _server.Transactions[0].Length + 13;
        content[second + 40]++;
        File.WriteAllBytes(path, content);
        var failure = await Assert.ThrowsAsync<DamagedFileException>(() => ImportedData.ReadAsync(_files.Path));
        Assert.Equal($"{path} is damaged at byte {second}: the checksum of a transaction is wrong", failure.Message);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    public void Changed_byte_in_a_log_hides_no_transaction(int zeros)
    {
        string path = _files.WriteLog(_server.Transactions, zeros);
        byte[] content = File.ReadAllBytes(path);
        // Without its end mark, the last transaction is an incomplete one.
        for (int offset = 16; offset < content.Length - zeros - 1; offset++)
        {
            foreach (int value in ((int[])[0, content[offset] ^ 1, content[offset] ^ 0x80]).Except([content[offset]]))
            {
                File.WriteAllBytes(path, [.. content[..offset], (byte)value, .. content[(offset + 1)..]]);
                var failure = Record.Exception(() => ServerFolder.Open(_files.Path, null).ReadLastTransaction());
                Assert.True(failure is DamagedFileException damage && damage.Offset <= offset, $"{value} at {offset}: {failure}");
            }
        }
    }

    [Fact]
    public async Task Zeros_in_place_of_a_transaction_are_reported()
    {
        _files.WriteSnapshot(new ModelServer());
        string path = _files.WriteLog(_server.Transactions);
        byte[] content = File.ReadAllBytes(path);
        int second = 16 + _server.Transactions[0].Length + 13;
        content.AsSpan(second, _server.Transactions[1].Length + 13).Clear();
        File.WriteAllBytes(path, content);
        var failure = await Assert.ThrowsAsync<DamagedFileException>(() => ImportedData.ReadAsync(_files.Path));
        Assert.StartsWith($"{path} is damaged at byte {second}: more data follows an incomplete transaction", failure.Message);
    }

    [Fact]
    public async Task Missing_log_is_reported()
    {
        _files.WriteSnapshot(new ModelServer());
        _files.WriteLog(_server.Transactions[..1]);
        _files.WriteLog(_server.Transactions[2..]);
        var imported = await ImportedData.ReadAsync(_files.Path);
        Assert.StartsWith("the transactions between zxid 0x100000001 and 0x100000003 are missing", imported.Warnings[0]);
        Assert.Contains("1 znodes are omitted, because their parents are missing", imported.Warnings);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Logs_that_end_before_the_snapshot_are_a_gap_for_a_single_server(bool isEnsemble)
    {
        _files.WriteSnapshot(_server);
        _files.WriteLog(_server.Transactions[..^1]);
        if (isEnsemble)
            File.WriteAllText(Path.Combine(_files.VersionFolder, "currentEpoch"), "1");
        using var state = ServerState.Load(ServerFolder.Open(_files.Path, null), default);
        Assert.Equal(isEnsemble ? 0 : 1, state.Gaps.Count(static gap => gap.Contains("end before its snapshot")));
    }

    [Fact]
    public void Missing_log_folder_is_reported()
    {
        _files.WriteSnapshot(_server);
        Assert.Equal($"{_files.VersionFolder} contains no transaction log", ServerFolder.Open(_files.Path, null).MissingLog);
        Assert.Null(ServerFolder.Open(_files.Path, _files.Path + "/").MissingLog);
        using var logs = new ServerFiles();
        Assert.Equal($"{logs.VersionFolder} contains no transaction log", ServerFolder.Open(_files.Path, logs.Path).MissingLog);
        logs.WriteLog(_server.Transactions);
        Assert.Single(ServerFolder.Open(_files.Path, logs.Path).Logs);
        var failure = Assert.Throws<DirectoryNotFoundException>(() => ServerFolder.Open(Path.GetTempPath(), null));
        Assert.Contains("is no dataDir or dataLogDir of ZooKeeper", failure.Message);
    }
}
