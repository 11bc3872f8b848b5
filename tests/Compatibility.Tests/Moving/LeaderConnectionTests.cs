using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Migration;
using Coordination.Migration.Files;
using Coordination.Migration.Following;
using Coordination.Protocol;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>What a leader sends only rarely, or never.</summary>
public sealed class LeaderConnectionTests : IDisposable
{
    private const int Inform = 8, NewLeader = 10, UpToDate = 12, Trunc = 14, Snap = 15, LeaderInfo = 17;

    private readonly JuteBuffer _sent = new();
    private readonly ModelServer _server = new() { IsNew = false };

    public LeaderConnectionTests() => Send(LeaderInfo, 0);

    public void Dispose() => _sent.Dispose();

    [Theory]
    [InlineData(Trunc)]
    [InlineData(Snap)]
    public void Leader_with_less_data_is_rejected(int type)
    {
        Send(type, 5);
        Assert.Contains("does not have zxid 0x6", Assert.Throws<IOException>(() => Join(_sent.WrittenSpan.ToArray(), 6)).Message);
    }

    [Fact]
    public void Snapshot_contains_the_transactions_that_were_committed_meanwhile()
    {
        using var received = Join(SendChangingSnapshot())!;
        Assert.Equal(_server.Zxid, received.LastZxid);
        Assert.Equal(_server.Znodes.Values, received.ReadTree().Read().Select(ModelZnode.Of));
    }

    [Fact]
    public void Malformed_packets_end_the_connection()
    {
        byte[] sent = SendChangingSnapshot();
        Assert.ThrowsAny<IOException>(() => Join(sent[..^1]));
        for (int seed = 0; seed < 1000; seed++)
        {
            var failure = Record.Exception(() => Join(FuzzTests.Change(sent, new Random(seed), 0))?.Dispose());
            Assert.True(failure is null or IOException or MalformedRecordException, $"seed {seed}: {failure}");
        }
    }

    private static ServerState? Join(byte[] sent, long zxid = LeaderConnection.NoData)
    {
        using var connection = new LeaderConnection(new LeaderStream(sent));
        return connection.Join(zxid, default).Snapshot;
    }

    private byte[] SendChangingSnapshot()
    {
        var changes = new RandomChanges(_server, new Random(1)) { MayCloseSessions = false };
        for (int i = 0; i < 50; i++)
            changes.Change();
        int before = _server.Transactions.Count;
        Send(Snap, _server.Zxid);
        // Without the header and the checksum of a file.
        _sent.WriteRaw(new SnapshotWriter(_server, changes.Change, new Random(1)).Write().AsSpan(16..^13));
        _sent.WriteString("BenWasHere");
        foreach (byte[] transaction in _server.Transactions[before..])
            Send(Inform, TransactionLogReader.ZxidOf(transaction), transaction);
        Send(NewLeader, 0);
        Send(UpToDate, -1);
        return _sent.WrittenSpan.ToArray();
    }

    private void Send(int type, long zxid, byte[]? data = null)
    {
        _sent.WriteInt(type);
        _sent.WriteLong(zxid);
        _sent.WriteBuffer(data);
        _sent.WriteNullBuffer();
    }

    private sealed class LeaderStream(byte[] sent) : MemoryStream(sent)
    {
        public override void Write(ReadOnlySpan<byte> buffer)
        {
        }
    }
}
