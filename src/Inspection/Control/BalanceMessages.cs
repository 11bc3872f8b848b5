using Coordination.Client.Connecting;
using Coordination.Protocol;

namespace Coordination.Inspection.Control;

/// <summary>The commands of <see cref="OperationCode.Balance"/>. Each concerns only the silo that receives it, and is followed by a
/// vector of session ids. The response is a <see cref="SiloLoad"/>.</summary>
internal enum BalanceCommand
{
    /// <summary>Changes nothing, and needs no administrator.</summary>
    Read,

    BeginDrain,

    EndDrain,

    /// <summary>Rejects the next connections of the sessions for a while.</summary>
    Reject,

    /// <summary>Closes the connections of the sessions, after the responses to their writes.</summary>
    Disconnect,

    /// <summary>Asks whether the caller should move its own session. It needs no administrator, and its response is a
    /// <see cref="MoveAdvice"/> instead.</summary>
    Advise = Spreading.AdviceCommand,
}

/// <summary>The connections of a silo, other than that of the caller.</summary>
/// <param name="Identity">The identity of the silo incarnation.</param>
/// <param name="IsDraining">Whether it rejects new connections.</param>
/// <param name="Connections">Their number.</param>
/// <param name="MissingServers">The number of an ensemble's servers whose silos do not run.</param>
/// <param name="Movable">The sessions that may be disconnected; null if the caller is no administrator.</param>
/// <param name="Others">The other silos of the cluster, with their addresses for clients.</param>
internal sealed record SiloLoad(
    Guid Identity, bool IsDraining, int Connections, int MissingServers, IReadOnlyList<long>? Movable,
    IReadOnlyList<(Guid Identity, string Address)> Others)
{
    /// <summary>Keeps a response below the megabyte that clients accept.</summary>
    public const int MaxSessions = 100_000;

    private const int GuidLength = 16;

    /// <exception cref="MalformedRecordException">The record is incomplete.</exception>
    public static SiloLoad Read(ref JuteReader body)
    {
        var (identity, isDraining, connections) = (new Guid(body.Take(GuidLength)), body.ReadBool(), body.ReadInt());
        int missing = body.ReadInt();
        long[]? movable = body.ReadBool() ? ReadSessions(ref body) : null;
        var others = new (Guid, string)[body.ReadCount(GuidLength)];
        for (int i = 0; i < others.Length; i++)
            others[i] = (new Guid(body.Take(GuidLength)), body.ReadString());
        return new SiloLoad(identity, isDraining, connections, missing, movable, others);
    }

    /// <exception cref="MalformedRecordException">The record is incomplete.</exception>
    public static long[] ReadSessions(ref JuteReader body)
    {
        long[] sessions = new long[body.ReadCount(sizeof(long))];
        for (int i = 0; i < sessions.Length; i++)
            sessions[i] = body.ReadLong();
        return sessions;
    }

    public static void WriteSessions(JuteBuffer buffer, IReadOnlyList<long> sessions)
    {
        buffer.WriteInt(sessions.Count);
        foreach (long session in sessions)
            buffer.WriteLong(session);
    }

    public byte[] Encode()
    {
        using var buffer = new JuteBuffer();
        buffer.WriteRaw(Identity.ToByteArray());
        buffer.WriteBool(IsDraining);
        buffer.WriteInt(Connections);
        buffer.WriteInt(MissingServers);
        buffer.WriteBool(Movable is not null);
        if (Movable is not null)
            WriteSessions(buffer, Movable);
        buffer.WriteInt(Others.Count);
        foreach (var (identity, address) in Others)
        {
            buffer.WriteRaw(identity.ToByteArray());
            buffer.WriteString(address);
        }
        return buffer.WrittenSpan.ToArray();
    }
}
