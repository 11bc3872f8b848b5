using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Storage;

namespace Coordination.Server.Forwarding;

/// <summary>A request of this silo, from its submission until a row decides it.</summary>
internal sealed class ForwardedWrite(WriteRequest request, byte[] encoded)
{
    public WriteRequest Request => request;

    public byte[] Encoded => encoded;

    /// <summary>When it was first sent, for metrics.</summary>
    public long SentAt { get; set; }

    /// <summary>Whether it was completed with a connection loss before its outcome was known.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>Whether the leader should not execute it, unless it has already received it.</summary>
    /// <remarks>An abandoned request of a connection is still executed, or the connection's next request could succeed without it.
    /// It fails once the client has attached the session again. Other requests have no such guard: a late attach would take the
    /// session from the client's new connection, and a late write of a grain would overwrite its caller's next one.</remarks>
    public bool IsWithdrawn => (request.Cxid is null || request.Caller.SessionId == 0) && (IsAbandoned || request.IsWithdrawn);

    public static ForwardedWrite[] Encode(ReadOnlySpan<WriteRequest> requests)
    {
        var writes = new ForwardedWrite[requests.Length];
        using var buffer = new JuteBuffer();
        for (int i = 0; i < requests.Length; i++)
        {
            buffer.Clear();
            RequestCodec.Write(buffer, requests[i]);
            // No message could carry it. The leader rejects its first byte as malformed, at its place in the order.
            int length = buffer.Length > LogRow.MaxBodyLength ? 1 : buffer.Length;
            writes[i] = new ForwardedWrite(requests[i], buffer.WrittenSpan[..length].ToArray());
        }
        return writes;
    }
}
