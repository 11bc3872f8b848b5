using Coordination.Consensus;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Servers;
using Coordination.Protocol;
using Coordination.Storage;

namespace Coordination.Ensemble.Copies;

/// <summary>What a server announces about itself when it connects.</summary>
/// <param name="Host">Its own host in its options.</param>
/// <param name="Port">Its own port in its options.</param>
internal sealed record Introduction(string Host, int Port)
{
    private const int GuidLength = 16;

    /// <summary>Empty if the folder has none, or cannot be read.</summary>
    public Guid Ensemble { get; init; }

    public IReadOnlyList<Guid> Predecessors { get; init; } = [];

    public EntryId Committed { get; init; }

    public bool HasLeader { get; init; }

    /// <exception cref="MalformedRecordException">It is incomplete, or its address is invalid.</exception>
    public static Introduction Read(ref JuteReader body)
    {
        string host = body.ReadString();
        int port = body.ReadInt();
        if (host.Length == 0 || host.AsSpan().ContainsAnyExceptInRange('!', '~') || port is < 1 or > ushort.MaxValue)
            throw new MalformedRecordException("the other side announces an invalid address");
        var predecessors = new Guid[body.ReadCount(GuidLength)];
        for (int i = 0; i < predecessors.Length; i++)
            predecessors[i] = new Guid(body.Take(GuidLength));
        return new Introduction(host, port)
        {
            Predecessors = predecessors,
            Ensemble = new Guid(body.Take(GuidLength)),
            Committed = MessageCodec.ReadId(ref body),
            HasLeader = body.ReadBool(),
        };
    }

    public void Write(JuteBuffer buffer)
    {
        buffer.WriteString(Host);
        buffer.WriteInt(Port);
        buffer.WriteInt(Predecessors.Count);
        foreach (var id in Predecessors)
            buffer.WriteRaw(id.ToByteArray());
        buffer.WriteRaw(Ensemble.ToByteArray());
        MessageCodec.WriteId(buffer, Committed);
        buffer.WriteBool(HasLeader);
    }
}

/// <summary>The other side of a new connection.</summary>
/// <param name="Introduction">Null while the server waits to replace ZooKeeper.</param>
/// <param name="Dialled">The server whose address this side has dialled; null if the other side has opened the connection.</param>
internal sealed record NewPeer(MemberId Id, Introduction? Introduction, int? Dialled)
{
    /// <summary>Null if it has announced no address, or a wildcard.</summary>
    public EnsembleServer? Announced => Introduction is var (host, port)
        && new EnsembleServer(Id.Server, host, port, 0, SiloRole.Participant, "") is { IsWildcard: false } server
        ? server
        : null;
}

/// <summary>Why a server rejects another. The numbers are part of the protocol.</summary>
internal enum Objection : byte
{
    None = 0,
    UnnamedAddress = 1,
    OtherHistory = 2,
    Predecessor = 3,
    Successor = 4,
}
