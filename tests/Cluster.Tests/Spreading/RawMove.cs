using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Coordination.Cluster.Tests.Spreading;

/// <summary>The two requests of a client that looks for an emptier silo, as docs/internals/protocol.md describes them.</summary>
internal static class RawMove
{
    public const int StayForGood = 0, Stay = 1, Move = 2;

    private const long ProbeZxid = 0x7fff_ffff_7fff_7009;

    public static Task<Reply<int>> AskAsync(RawZooKeeperClient client) => client.SendAsync(
        (OperationCode)7009, "advice", static writer => Array.ForEach([5, 0], writer.WriteInt),
        static (ref reader) => reader.ReadInt());

    /// <returns>The room; null if the server closes the connection instead.</returns>
    public static async Task<int?> ProbeAsync(IPEndPoint server, RawZooKeeperClient client, byte[]? password = null)
    {
        var probe = new JuteWriter();
        probe.WriteInt(0);
        probe.WriteLong(ProbeZxid);
        probe.WriteInt((int)client.SessionTimeout.TotalMilliseconds);
        probe.WriteLong(client.SessionId);
        probe.WriteBuffer(password ?? client.Password);
        probe.WriteBool(false);
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        using var socket = new TcpClient();
        await socket.ConnectAsync(server, timeout.Token);
        await socket.GetStream().WriteAsync(probe.ToFrame(), timeout.Token);
        byte[] response = new byte[8];
        int length = await socket.GetStream().ReadAtLeastAsync(response, response.Length, throwOnEndOfStream: false, timeout.Token);
        return length == 0 ? null : BinaryPrimitives.ReadInt32BigEndian(response.AsSpan(4));
    }

    /// <summary>Whether a client's bytes are the connect request that attaches a session, and no probe.</summary>
    public static bool IsAttachment(byte[] bytes, long session) => bytes.Length == 49
        && BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(8)) != ProbeZxid
        && BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(20)) == session;
}
