using Coordination.Engine.Log;
using Coordination.Protocol;

namespace Coordination.Engine.Requests;

/// <summary>Encodes a request for the leader of an ensemble: flags, numbers, the caller and the operation.</summary>
/// <remarks>An instance decodes, and is not thread-safe.</remarks>
internal sealed class RequestCodec
{
    private const int MaxCachedBytes = 1 << 20;
    private const int MinIdentityLength = 8;

    // By their encoded form. Decoding that and encoding their origin would take longer than validating a small write.
    private readonly Dictionary<byte[], Caller> _callers = new(ByteSequenceComparer.Instance);
    private long _cachedBytes;

    [Flags]
    private enum Parts : byte
    {
        None = 0,
        Cxid = 1,
        Once = 2,

        /// <summary>Missing for the service itself.</summary>
        Caller = 4,
    }

    public static void Write(JuteBuffer buffer, WriteRequest request)
    {
        var caller = request.Caller;
        var parts = (request.Cxid is null ? Parts.None : Parts.Cxid) | (request.Once == default ? Parts.None : Parts.Once)
            | (ReferenceEquals(caller, Caller.Service) ? Parts.None : Parts.Caller);
        buffer.WriteByte((byte)parts);
        if (request.Cxid is { } cxid)
            buffer.WriteInt(cxid);
        if (parts.HasFlag(Parts.Once))
        {
            buffer.WriteLong(request.Once.Number);
            buffer.WriteLong(request.Once.FirstOpen);
        }
        if (parts.HasFlag(Parts.Caller))
            WriteCaller(buffer, caller);
        OperationCodec.Write(buffer, request.Operation);
    }

    /// <returns>A request that can be validated. Its silo completes the original.</returns>
    /// <exception cref="MalformedRecordException">The request is malformed.</exception>
    public WriteRequest Read(ReadOnlySpan<byte> encoded)
    {
        var body = new JuteReader(encoded);
        var parts = (Parts)body.ReadByte();
        int? cxid = parts.HasFlag(Parts.Cxid) ? body.ReadInt() : null;
        var once = parts.HasFlag(Parts.Once) ? new OnceNumber(body.ReadLong(), body.ReadLong()) : default;
        var caller = parts.HasFlag(Parts.Caller) ? ReadCaller(ref body) : Caller.Service;
        return new DecodedRequest(caller, OperationCodec.Read(ref body), cxid) { Once = once };
    }

    public static byte[] EncodeCaller(Caller caller)
    {
        using var buffer = new JuteBuffer();
        buffer.WriteInt(caller.Identities.Length);
        foreach (var identity in caller.Identities)
            OperationCodec.WriteIdentity(buffer, identity);
        if (caller.ClientName is { } name)
            buffer.WriteString(name);
        return buffer.WrittenSpan.ToArray();
    }

    private static void WriteCaller(JuteBuffer buffer, Caller caller)
    {
        buffer.WriteLong(caller.SessionId);
        buffer.WriteLong(caller.AttachZxid);
        buffer.WriteBuffer(caller.EncodedForLeader);
    }

    private Caller ReadCaller(ref JuteReader body)
    {
        var (session, attachZxid) = (body.ReadLong(), body.ReadLong());
        var encoded = body.ReadBuffer(out _);
        if (!_callers.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(encoded, out var caller))
            caller = AddCaller(encoded);
        return caller with { SessionId = session, AttachZxid = attachZxid };
    }

    private Caller AddCaller(ReadOnlySpan<byte> encoded)
    {
        var body = new JuteReader(encoded);
        var identities = new Identity[body.ReadCount(MinIdentityLength)];
        foreach (ref var identity in identities.AsSpan())
        {
            identity = OperationCodec.ReadIdentity(ref body);
            if (identity.Scheme is null || identity.Id is null)
                throw new MalformedRecordException("a caller has an incomplete identity");
        }
        var caller = new Caller(0, 0, identities) { ClientName = body.Remaining > 0 ? body.ReadString() : null };
        // Copies of the caller share the origin that is encoded here.
        _cachedBytes += encoded.Length + caller.EncodedOrigin.Length;
        if (_cachedBytes > MaxCachedBytes)
        {
            _callers.Clear();
            _cachedBytes = 0;
        }
        return _callers[encoded.ToArray()] = caller;
    }

    private sealed class DecodedRequest(Caller caller, WriteOperation operation, int? cxid) : WriteRequest(caller, operation, cxid)
    {
        public override void Complete(in WriteOutcome outcome) =>
            throw new InvalidOperationException("only the silo that has forwarded a request can complete it");
    }
}
