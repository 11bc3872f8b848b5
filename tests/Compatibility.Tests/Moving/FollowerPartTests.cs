using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Inspection.Control;
using Coordination.Migration;
using Coordination.Migration.Files;
using Coordination.Migration.Following;
using Coordination.Migration.Replaying;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>The parts of a follower, without an ensemble.</summary>
public sealed class FollowerPartTests : IDisposable
{
    private readonly ServerFiles _files = new();
    private readonly ModelServer _server = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public void Translated_transactions_lead_to_the_imported_state()
    {
        for (int seed = 0; seed < 100; seed++)
        {
            var server = new ModelServer { IsNew = seed % 2 == 0 };
            var changes = new RandomChanges(server, new Random(seed));
            for (int i = 0; i < 150; i++)
                changes.Change();
            server.OpenSession(5, 4000);
            server.OpenSession(5, 4000);
            server.CloseSession(6);
            var state = CoordinationState.Genesis();
            using var translator = new EntryTranslator(state);
            foreach (byte[] transaction in server.Transactions)
            {
                Assert.Equal(server.IsNew, translator.Translate(transaction).Digest is not null);
                Assert.True(new BatchReader(translator.Entry.Body.ToArray()).TryRead(out var entry));
                state.Apply(entry, []);
            }
            _files.WriteLog(server.Transactions);
            using var imported = ServerState.Load(ServerFolder.Open(_files.Path, null), default);
            Assert.True(ZooKeeperDigest.Of(imported.ReadTree().Load()) == ZooKeeperDigest.Of(state.Tree), $"seed {seed}");
            Assert.Equal(server.Sessions.Keys.Order(), state.Sessions.Keys.Order());
            Assert.Equal(server.Zxid, state.LastZxid);
        }
    }

    [Theory]
    [InlineData("server.1=zk-1.example:2888:3888:participant;0.0.0.0:2181\nversion=100", "zk-1.example:2888")]
    [InlineData("server.1=0.0.0.0:2888:3888\r\nserver.2=[::1]:1:2:observer", "asked:2888 [::1]:1")]
    [InlineData("server.1=a:1:2|b:3:4;2181", "a:1 b:3")]
    [InlineData("server.1=a:99999:2\nserver.2=a:1\nserver.", "")]
    public void Servers_are_found_in_a_configuration(string config, string expected) =>
        Assert.Equal(expected, string.Join(' ', QuorumServer.ParseAll(config, "asked")));

    [Theory]
    [InlineData(0, 9, 0)]
    [InlineData(0, 3, 6)]
    [InlineData(4, 3, 6)]
    public void Files_provide_the_transactions_after_those_of_the_follower(int firstInLog, int followed, int count)
    {
        Write(10);
        _files.WriteLog(_server.Transactions[firstInLog..]);
        Assert.Equal(_server.Transactions[^count..], MissingTransactions.Decode(ReadMissing(followed).Encoded));
    }

    [Fact]
    public void Files_that_do_not_continue_the_follower_are_rejected()
    {
        Write(10);
        _files.WriteLog(_server.Transactions[2..5]);
        Assert.Contains("lacks transactions after zxid 0x100000001", Rejection(followed: 0));
        Assert.Contains("ends before the silo's zxid", Rejection(followed: 7));
        Assert.Contains("belongs to another ensemble", Rejection(followed: 3, time: 1));
        string afterGap = _files.WriteLog(_server.Transactions[7..]);
        Assert.Contains("lacks transactions after zxid 0x100000005", Rejection(followed: 3));
        File.Delete(afterGap);
        _files.WriteSnapshot(_server);
        Assert.Contains("lacks transactions after zxid 0x100000005", Rejection(followed: 3));

        string Rejection(int followed, long? time = null) => Assert.Throws<IOException>(() => ReadMissing(followed, time)).Message;
    }

    private void Write(int count)
    {
        for (int i = 0; i < count; i++)
            _server.Create($"/{i}");
    }

    private MissingTransactions ReadMissing(int followed, long? time = null)
    {
        var last = TransactionHeader.Of(_server.Transactions[followed]);
        var status = new FollowerStatus(HasTakenOver: false, last.Zxid) { Time = time ?? last.Time };
        return MissingTransactions.Read(new ZooKeeperFolders([ServerFolder.Open(_files.Path, null)]), status, default);
    }
}
