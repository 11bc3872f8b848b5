using Coordination.Consensus;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Servers;
using Coordination.Protocol;

namespace Coordination.Ensemble.Transport;

/// <summary>The first frame of both sides of a connection.</summary>
/// <param name="Version">The highest version of the protocol that the sender supports.</param>
/// <param name="Cluster">The sender's <c>--cluster</c>.</param>
/// <param name="Purpose">What follows. The side that opens the connection decides.</param>
internal sealed record Hello(int Version, string Cluster, MemberId From, Purpose Purpose)
{
    public const int CurrentVersion = 6;
    public const int MaxLength = 2048;

    /// <summary>Null while the sender waits to replace ZooKeeper. If both sides have one, each then sends its
    /// <see cref="Objection"/>.</summary>
    public Introduction? Introduction { get; init; }

    private static ReadOnlySpan<byte> Magic => "CoEn"u8;

    /// <exception cref="MalformedRecordException">The sender is no member of an ensemble.</exception>
    public static Hello Read(ReadOnlySpan<byte> frame)
    {
        var body = new JuteReader(frame);
        if (!body.TryTake(Magic))
            throw new MalformedRecordException("the other side is not a silo");
        var hello = new Hello(
            body.ReadInt(), body.ReadString(), new MemberId(body.ReadInt(), body.ReadLong()), (Purpose)body.Take(1)[0])
        {
            Introduction = body.Remaining > 0 ? Introduction.Read(ref body) : null,
        };
        return hello is { Version: >= 1, From: { Server: >= 0 and <= EnsembleServer.MaxId, Folder: not 0 } }
            && Enum.IsDefined(hello.Purpose)
            ? hello
            : throw new MalformedRecordException("the other side has an invalid version, identity or purpose");
    }

    public void Write(JuteBuffer buffer)
    {
        buffer.WriteRaw(Magic);
        buffer.WriteInt(Version);
        buffer.WriteString(Cluster);
        buffer.WriteInt(From.Server);
        buffer.WriteLong(From.Folder);
        buffer.WriteByte((byte)Purpose);
        Introduction?.Write(buffer);
    }
}

/// <summary>The numbers are a wire format.</summary>
internal enum Purpose : byte
{
    Messages = 0,

    /// <summary>A checkpoint.</summary>
    Transfer = 1,

    Reports = 2,
}
