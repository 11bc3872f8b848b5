using System.Text;
using Coordination.Migration.Files;
using Coordination.Protocol;

namespace Coordination.Migration.Following;

/// <summary>The observer's side of ZooKeeper's replication protocol. Its methods block.</summary>
/// <remarks>An observer does not vote, and the leader does not wait for it. All methods throw an <see cref="IOException"/> if the
/// connection fails or the leader violates the protocol.</remarks>
internal sealed class LeaderConnection(Stream stream) : IDisposable
{
    /// <summary>In place of the last zxid: the leader sends a snapshot.</summary>
    public const long NoData = -1;

    private const int ProtocolVersion = 0x10000;
    private const long UnlistedServerId = -1;

    // By default, a leader sends a snapshot instead of more transactions than a third of its size.
    private const long MaxMissedBytes = 1L << 30;

    private readonly RecordInput _input = new(stream, "the data from the leader");
    private readonly Queue<Packet> _proposals = [];

    private enum PacketType
    {
        Proposal = 2,
        Ack = 3,
        Commit = 4,
        Ping = 5,
        Inform = 8,
        CommitAndActivate = 9,
        NewLeader = 10,
        UpToDate = 12,
        Diff = 13,
        Trunc = 14,
        Snap = 15,
        ObserverInfo = 16,
        LeaderInfo = 17,
        AckEpoch = 18,
        InformAndActivate = 19,
    }

    /// <summary>The <c>server.N</c> lines of the leader; empty before version 3.5.</summary>
    public string Config { get; private set; } = "";

    /// <summary>Joins the ensemble, and receives what it has committed after a zxid.</summary>
    /// <returns>A snapshot that replaces the observer's data, or else the missed transactions.</returns>
    public (ServerState? Snapshot, List<byte[]> Missed) Join(long lastZxid, CancellationToken cancellationToken)
    {
        // With the accepted epoch 0, the observer has no effect on the epoch of a new leader.
        Send(PacketType.ObserverInfo, 0, static data =>
        {
            data.WriteLong(UnlistedServerId);
            data.WriteInt(ProtocolVersion);
        });
        if (Receive() is { Type: not PacketType.LeaderInfo } other)
            throw Unexpected(other);
        Send(PacketType.AckEpoch, lastZxid, static data => data.WriteInt(0));
        var start = Receive();
        // An observer has only committed transactions, and this may be their last copy.
        if (start.Type == PacketType.Trunc || (start.Type == PacketType.Snap && start.Zxid < lastZxid))
        {
            throw new IOException(
                $"it does not have zxid 0x{lastZxid:x} of this silo. If the ensemble was replaced, follow it with an empty data folder");
        }
        if (start.Type == PacketType.Diff && lastZxid != NoData)
            return (null, ReceiveMissed());
        return start.Type == PacketType.Snap ? (ReceiveSnapshot(start.Zxid, cancellationToken), []) : throw Unexpected(start);
    }

    /// <summary>Receives the next packet, and returns the transaction that it commits; null for others, such as a ping.</summary>
    public byte[]? ReceiveCommitted() => Handle(Receive());

    public void Dispose() => _input.Dispose();

    private static IOException Unexpected(Packet packet) => new($"it has sent an unexpected packet of type {packet.Type}");

    // The tree changes while the leader sends it. All those transactions precede UPTODATE.
    private ServerState ReceiveSnapshot(long zxid, CancellationToken cancellationToken)
    {
        var snapshot = ServerState.Receive(_input, zxid, cancellationToken);
        try
        {
            if (!_input.TakeBuffer().SequenceEqual("BenWasHere"u8))
                throw _input.Damaged("the signature of the snapshot is missing");
            foreach (byte[] transaction in ReceiveMissed())
                snapshot.Add(transaction);
            return snapshot;
        }
        catch
        {
            snapshot.Dispose();
            throw;
        }
    }

    // The history of a new leader is committed only when it sends UPTODATE.
    private List<byte[]> ReceiveMissed()
    {
        var missed = new List<byte[]>();
        long end = _input.Position + MaxMissedBytes;
        while (Receive() is { Type: not PacketType.UpToDate } packet)
        {
            if (_input.Position > end)
                throw new IOException($"this silo is more than {MaxMissedBytes >> 20} MB behind. Follow with an empty data folder");
            if (packet.Type == PacketType.Proposal)
                _proposals.Enqueue(packet);
            else if (Handle(packet) is { } transaction)
                missed.Add(transaction);
        }
        return missed;
    }

    private byte[]? Handle(Packet packet)
    {
        switch (packet.Type)
        {
            case PacketType.Inform:
                return packet.Data;
            // A reconfiguration, which begins with the id of the next leader.
            case PacketType.InformAndActivate when packet.Data.Length > sizeof(long):
                return packet.Data[sizeof(long)..];
            case PacketType.Commit or PacketType.CommitAndActivate
                when _proposals.TryDequeue(out var proposal) && proposal.Zxid == packet.Zxid:
                return proposal.Data;
            case PacketType.Ping:
                Send(PacketType.Ping, packet.Zxid);
                return null;
            case PacketType.NewLeader:
                Config = Encoding.UTF8.GetString(packet.Data);
                Send(PacketType.Ack, packet.Zxid);
                return null;
            default:
                throw Unexpected(packet);
        }
    }

    private Packet Receive()
    {
        if (_input.Peek(1).IsEmpty)
            throw new EndOfStreamException("it has closed the connection");
        var packet = new Packet((PacketType)_input.TakeInt(), _input.TakeLong(), _input.TakeBuffer().ToArray());
        // Only requests to the leader have identities.
        return _input.TakeInt() <= 0 ? packet : throw Unexpected(packet);
    }

    private void Send(PacketType type, long zxid, Action<JuteBuffer>? write = null)
    {
        using var data = new JuteBuffer();
        write?.Invoke(data);
        using var packet = new JuteBuffer();
        packet.WriteInt((int)type);
        packet.WriteLong(zxid);
        packet.WriteBuffer(data.WrittenSpan);
        packet.WriteNullBuffer();
        stream.Write(packet.WrittenSpan);
    }

    private readonly record struct Packet(PacketType Type, long Zxid, byte[] Data);
}
