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
    internal static Guid Of(string serverPath, long czxid, long ctime)
    {
        string text = FormattableString.Invariant($"{czxid}{serverPath}");
        Span<byte> bytes = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(text), bytes);
        BinaryPrimitives.WriteUInt16BigEndian(bytes, (ushort)(ctime >> 32));
        BinaryPrimitives.WriteUInt32BigEndian(bytes[2..], (uint)ctime);
        bytes[6] = (byte)(0x70 | (bytes[6] & 0x0F));
        bytes[8] = (byte)(0x80 | (bytes[8] & 0x3F));
        return new Guid(bytes[..16], bigEndian: true);
    }

    internal static Guid Of(ICoordinationClient client, string path, Stat stat) =>
        Of($"{(client as CoordinationClient)?.Chroot}{path}", stat.Czxid, stat.Ctime);

    /// <summary>Returns the creation time in an id, in milliseconds since 1970.</summary>
    internal static long TimeOf(Guid id) => (long)(BinaryPrimitives.ReadUInt64BigEndian(id.ToByteArray(bigEndian: true)) >> 16);

    /// <summary>Returns the ids of the elements of one transaction; empty ones if they cannot be known.</summary>
    internal static async Task<IReadOnlyList<Guid>> OfAllAsync(
        ICoordinationClient client, IReadOnlyList<CreateResult> elements, CancellationToken cancellationToken)
    {
        var stat = elements is [{ Stat: { } reported }, ..]
            ? reported : await ReadAnyAsync(client, elements, cancellationToken).ConfigureAwait(false);
        return [.. elements.Select(element => stat is { } known ? Of(client, element.Path, known) : Guid.Empty)];
    }

    // All elements of a transaction have the same czxid and time, and the last one is taken last.
    private static async Task<Stat?> ReadAnyAsync(
        ICoordinationClient client, IReadOnlyList<CreateResult> elements, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var element in elements.Reverse())
            {
                if (await client.ExistsAsync(element.Path, cancellationToken).ConfigureAwait(false) is { } stat)
                    return stat;
            }
        }
        catch (Exception exception) when (exception is CoordinationException or OperationCanceledException)
        {
            // The elements are added, so an exception would make the caller add them again.
        }
        return null;
    }
}
