using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>The id of an element follows from its first znode, so producers such as Curator need not know about it. Retries have it
/// in their names, and dead letters in their causes.</summary>
/// <remarks>The path includes the client's root, so a consumer with its own ICoordinationClient computes other ids.</remarks>
internal static class ElementId
{
    /// <summary>Returns a UUID of version 7: the time of the znode's creation, and a hash of its czxid and its path. The path
    /// differs within a transaction, and the czxid after the queue was deleted. All versions must compute the same
    /// id.</summary>
    internal static Guid Of(ICoordinationClient client, string path, Stat stat)
    {
        string text = FormattableString.Invariant($"{stat.Czxid}{(client as CoordinationClient)?.Chroot}{path}");
        Span<byte> bytes = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(text), bytes);
        BinaryPrimitives.WriteUInt16BigEndian(bytes, (ushort)(stat.Ctime >> 32));
        BinaryPrimitives.WriteUInt32BigEndian(bytes[2..], (uint)stat.Ctime);
        bytes[6] = (byte)(0x70 | (bytes[6] & 0x0F));
        bytes[8] = (byte)(0x80 | (bytes[8] & 0x3F));
        return new Guid(bytes[..16], bigEndian: true);
    }
}
