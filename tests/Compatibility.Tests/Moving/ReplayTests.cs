using Coordination.Compatibility.Tests.Moving.Models;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>Snapshots with the transactions after them.</summary>
public sealed class ReplayTests : IDisposable
{
    private const int Seeds = 300;

    private readonly ServerFiles _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Import_has_the_last_state_when_the_tree_changed_during_the_snapshot()
    {
        for (int seed = 0; seed < Seeds; seed++)
        {
            using var files = new ServerFiles();
            var random = new Random(seed);
            var server = new ModelServer { IsNew = seed % 2 == 0 };
            var changes = new RandomChanges(server, random);
            for (int i = random.Next(60); i > 0; i--)
                changes.Change();
            server.Fail();
            int maxChanges = random.Next(4);
            // If a session ends after the parent of an ephemeral was written and before the ephemeral, a log of 3.5 does not
            // contain the path. So the parent's pzxid is lost, in ZooKeeper, too.
            changes.MayCloseSessions = server.IsNew;
            files.WriteSnapshot(server, ChangeSome, random);
            changes.MayCloseSessions = true;
            ChangeSome();
            // ZooKeeper begins a log before or after the transactions that the snapshot contains.
            files.WriteLog(server.Transactions);
            (await ImportedData.ReadAsync(files.Path)).AssertEqual(server, $"seed {seed}");

            void ChangeSome()
            {
                for (int i = random.Next(maxChanges + 1); i > 0; i--)
                    changes.Change();
            }
        }
    }

    [Fact]
    public async Task Ephemerals_are_deleted_when_their_session_is_missing()
    {
        var server = new ModelServer();
        server.Create("/a");
        server.Create("/a/e", owner: 77);
        _files.WriteSnapshot(server);
        server.Create("/b");
        _files.WriteLog([server.Transactions[^1]]);
        var imported = await ImportedData.ReadAsync(_files.Path);
        server.Znodes.Remove("/a/e");
        server.Znodes["/a"] = server.Znodes["/a"] with { Pzxid = server.Zxid };
        imported.AssertEqual(server, "");
    }

    [Fact]
    public async Task Transactions_of_old_versions_count_children_without_a_number()
    {
        var server = new ModelServer { IsNew = false };
        server.Create("/a");
        server.Create("/a/1");
        _files.WriteSnapshot(server);
        server.Create("/a/2");
        server.Create("/a/3");
        // Without the last field.
        _files.WriteLog(server.Transactions[^2..].Select(static transaction => transaction[..^4]));
        (await ImportedData.ReadAsync(_files.Path)).AssertEqual(server, "");
    }

    [Fact]
    public async Task Log_without_a_snapshot_is_imported_when_it_is_complete()
    {
        var server = new ModelServer();
        server.Create("/a");
        server.Create("/b");
        string log = _files.WriteLog(server.Transactions);
        (await ImportedData.ReadAsync(_files.Path)).AssertEqual(server, "");
        File.Delete(log);
        _files.WriteLog(server.Transactions[1..]);
        Assert.Contains("contains no snapshot", (await Assert.ThrowsAsync<IOException>(() => ImportedData.ReadAsync(_files.Path))).Message);
    }

    [Fact]
    public async Task Sessions_keep_their_passwords_and_get_a_higher_zxid()
    {
        var server = new ModelServer();
        server.OpenSession(0x100_2345_0001, 12_345);
        _files.WriteSnapshot(server);
        _files.WriteLog(server.Transactions);
        var imported = await ImportedData.ReadAsync(_files.Path);
        var session = imported.Sessions[0x100_2345_0001];
        Assert.Equal(12_345, session.TimeoutMilliseconds);
        Assert.Equal(imported.FirstZxid, session.AttachZxid);
        Assert.True(imported.FirstZxid >> 32 > server.Zxid >> 32);
        // From java.util.Random(0x10023450001L ^ 0xB3415C00L).nextBytes.
        Assert.Equal("243479686ae15c0ccc51acdaf74ca72e", Convert.ToHexStringLower(session.Password.Span));
    }
}
