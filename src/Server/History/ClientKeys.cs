using System.Security.Cryptography;
using System.Text;
using Coordination.Engine.Log;

namespace Coordination.Server.History;

/// <summary>Computes equal keys for the origins that have the same address and identities.</summary>
/// <remarks>A search remembers the client of each deletion, and a decoded origin can need 16 kB.</remarks>
internal sealed class ClientKeys
{
    // Neighbouring entries mostly have the same origin.
    private byte[] _lastOrigin = [];
    private UInt128? _lastKey;

    /// <summary>Returns the key of an encoded origin; null for the service, and if the log does not record the origin.</summary>
    public UInt128? Of(ReadOnlyMemory<byte> origin)
    {
        if (origin.Span.SequenceEqual(_lastOrigin))
            return _lastKey;
        _lastKey = origin.IsEmpty ? null : Compute(Origin.Decode(origin));
        _lastOrigin = origin.ToArray();
        return _lastKey;
    }

    private static UInt128? Compute(Origin origin)
    {
        if (origin.IsService)
            return null;
        var parts = origin.Identities.SelectMany(static identity => (string?[])[identity.Scheme, identity.Id]);
        string text = string.Concat(parts.Append(origin.Address).Select(static part => $"{part?.Length}:{part}"));
        return BitConverter.ToUInt128(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }
}
