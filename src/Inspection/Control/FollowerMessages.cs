using Coordination.Protocol;

namespace Coordination.Inspection.Control;

/// <summary>The kinds of <see cref="OperationCode.Migrate"/> requests. Each has a <c>long</c> and a <c>buffer</c>, and is answered
/// with a <see cref="FollowerStatus"/>.</summary>
internal enum FollowerCommand
{
    /// <summary>The number is a session of the ensemble if digests are to be compared; otherwise 0.</summary>
    Status = 1,

    /// <summary>Finds the servers of the ensemble that still run.</summary>
    Probe = 2,

    /// <summary>Sends a chunk of the transactions that the silo lacks. The number is its offset.</summary>
    AddMissing = 3,

    /// <summary>Takes over, unless servers still run. The number is the length of all chunks.</summary>
    TakeOver = 4,
}

/// <summary>Whether the silo's tree has the digest that the ensemble has sent with the last transaction.</summary>
internal enum DigestResult
{
    /// <summary>The silo is behind, or follows another ensemble.</summary>
    UnknownSession = 0,
    Unavailable = 1,
    Equal = 2,
    Different = 3,
}

/// <param name="HasTakenOver">Whether the silo accepts writes.</param>
/// <param name="Zxid">The last zxid of the ensemble that the silo has.</param>
internal sealed record FollowerStatus(bool HasTakenOver, long Zxid)
{
    /// <summary>The time of that transaction; 0 if it is unknown.</summary>
    public long Time { get; init; }

    public DigestResult Digest { get; init; }

    /// <summary>The number of servers in the ensemble.</summary>
    public int Servers { get; init; }

    /// <summary>The servers that still run, separated by commas.</summary>
    public string Running { get; init; } = "";

    /// <summary>The servers that may run, but cannot be reached.</summary>
    public string Unreachable { get; init; } = "";

    public static FollowerStatus Read(ref JuteReader reader) => new(reader.ReadBool(), reader.ReadLong())
    {
        Time = reader.ReadLong(),
        Digest = (DigestResult)reader.ReadInt(),
        Servers = reader.ReadInt(),
        Running = reader.ReadString(),
        Unreachable = reader.ReadString(),
    };

    public byte[] Encode()
    {
        using var buffer = new JuteBuffer();
        buffer.WriteBool(HasTakenOver);
        buffer.WriteLong(Zxid);
        buffer.WriteLong(Time);
        buffer.WriteInt((int)Digest);
        buffer.WriteInt(Servers);
        buffer.WriteString(Running);
        buffer.WriteString(Unreachable);
        return buffer.WrittenSpan.ToArray();
    }
}
