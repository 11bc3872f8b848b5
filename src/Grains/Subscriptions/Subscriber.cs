using System.Security.Cryptography;
using Coordination.Engine;
using Coordination.Protocol;
using Orleans.Runtime;

namespace Coordination.Grains.Subscriptions;

/// <summary>What is stored of a subscription.</summary>
/// <param name="Observer">The observer. Its id contains that of its client, which is a secret.</param>
/// <param name="IsRecursive">Whether it includes the descendants.</param>
/// <param name="SessionId">The session with which it ends; 0 for none.</param>
/// <param name="Password">The password of that session. A later session can have the same id.</param>
/// <param name="Identities">The identities that the subscriber has proved.</param>
internal sealed record Subscriber(GrainId Observer, bool IsRecursive, long SessionId, byte[] Password, Identity[] Identities)
{
    /// <summary>The address and the certificate of its client. They are not stored.</summary>
    public Identity[] Peer { get; init; } = [];

    public static List<Subscriber> Decode(byte[] record)
    {
        var reader = new JuteReader(record);
        var all = new List<Subscriber>();
        while (reader.Remaining > 0)
        {
            var observer = new GrainId(new GrainType(reader.ReadUtf8().ToArray()), new IdSpan(reader.ReadUtf8().ToArray()));
            var (isRecursive, session, password) = (reader.ReadBool(), reader.ReadLong(), reader.ReadUtf8().ToArray());
            var identities = new Identity[reader.ReadCount(2 * sizeof(int))];
            for (int i = 0; i < identities.Length; i++)
                identities[i] = new Identity(reader.ReadString(), reader.ReadString());
            all.Add(new Subscriber(observer, isRecursive, session, password, identities));
        }
        return all;
    }

    public byte[] Encode()
    {
        using var buffer = new JuteBuffer();
        buffer.WriteBuffer(Observer.Type.AsSpan());
        buffer.WriteBuffer(Observer.Key.AsSpan());
        buffer.WriteBool(IsRecursive);
        buffer.WriteLong(SessionId);
        buffer.WriteBuffer(Password);
        buffer.WriteInt(Identities.Length);
        foreach (var identity in Identities)
        {
            buffer.WriteString(identity.Scheme);
            buffer.WriteString(identity.Id);
        }
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>Whether it has a session, and that has ended. The caller holds the replica's lock.</summary>
    public bool HasEnded(CoordinationState state) => SessionId != 0 && !(state.Sessions.TryGetValue(SessionId, out var session)
        && CryptographicOperations.FixedTimeEquals(session.Password.Span, Password));
}
