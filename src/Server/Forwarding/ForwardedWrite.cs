using Coordination.Engine;
using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Storage;

namespace Coordination.Server.Forwarding;

/// <summary>A request of this silo, from its submission until a row decides it.</summary>
internal sealed class ForwardedWrite(WriteRequest request, Payload encoded)
{
    public WriteRequest Request => request;

    public Payload Encoded => encoded;

    /// <summary>When the first of the requests that were taken with it was submitted, for metrics.</summary>
    public long SubmittedAt { get; set; }

    /// <summary>When it was first sent, for metrics.</summary>
    public long SentAt { get; set; }

    /// <summary>Whether it was completed with a connection loss before its outcome was known.</summary>
    public bool IsAbandoned { get; set; }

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
            writes[i] = new ForwardedWrite(requests[i], Payload.Copy(buffer.WrittenSpan[..length]));
        }
        return writes;
    }

    /// <summary>Releases <see cref="Encoded"/>, of which each message has its own copy.</summary>
    public void Release() => Payload.Release(ref encoded);
}
