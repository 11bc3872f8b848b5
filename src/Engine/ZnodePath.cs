using System.Buffers;
using System.Text;

namespace Coordination.Engine;

/// <summary>Rules and operations for paths in UTF-8.</summary>
internal static class ZnodePath
{
    /// <summary>The length of a sequential suffix, unless the counter has overflowed.</summary>
    public const int SequenceLength = 10;

    public static ReadOnlySpan<byte> Root => "/"u8;

    /// <summary>ZooKeeper's <c>PathUtils.validatePath</c>.</summary>
    /// <remarks>ZooKeeper checks UTF-16 code units, and so rejects all characters that are surrogate pairs.</remarks>
    public static bool IsValid(ReadOnlySpan<byte> path)
    {
        if (path.IsEmpty || path[0] != '/')
            return false;
        if (path.Length == 1)
            return true;
        if (path[^1] == '/')
            return false;
        int elementStart = 1;
        for (int i = 1; i < path.Length;)
        {
            byte unit = path[i];
            if (unit == '/')
            {
                if (!IsElement(path[elementStart..i]))
                    return false;
                elementStart = ++i;
            }
            else if (unit is >= 0x20 and < 0x7f)
            {
                i++;
            }
            else if (!IsAllowedBeyondAscii(path[i..], out int length))
            {
                return false;
            }
            else
            {
                i += length;
            }
        }
        return IsElement(path[elementStart..]);
    }

    /// <summary>Everything before the last slash. The parent of <c>/a</c> is the empty path, which also represents the
    /// root.</summary>
    public static ReadOnlySpan<byte> ParentOf(ReadOnlySpan<byte> path)
    {
        int slash = path.LastIndexOf((byte)'/');
        return slash < 0 ? default : path[..slash];
    }

    public static bool IsRoot(ReadOnlySpan<byte> path) => path.IsEmpty || path.SequenceEqual(Root);

    /// <summary>Whether a path is <paramref name="top"/> or one of its descendants.</summary>
    public static bool IsAtOrBelow(ReadOnlySpan<byte> path, ReadOnlySpan<byte> top) =>
        IsRoot(top) || (path.StartsWith(top) && (path.Length == top.Length || path[top.Length] == '/'));

    /// <summary>Whether clients cannot delete a znode; ZooKeeper's <c>ZKDatabase.isSpecialPath</c>, and the list of
    /// extensions.</summary>
    public static bool IsSpecial(ReadOnlySpan<byte> path) =>
        path.SequenceEqual(Root)
        || path.SequenceEqual("/zookeeper"u8)
        || path.SequenceEqual("/zookeeper/quota"u8)
        || path.SequenceEqual("/zookeeper/config"u8)
        || path.SequenceEqual("/zookeeper/extensions"u8);

    /// <summary>Whether a znode tells clients about the silos, so that its ACL lets all of them read, and none write.</summary>
    public static bool IsAlwaysReadable(ReadOnlySpan<byte> path) =>
        path.SequenceEqual("/zookeeper/extensions"u8) || IsAtOrBelow(path, "/zookeeper/orleans"u8);

    /// <summary>Adds a sequential suffix, formatted as by Java's <c>"%010d"</c>.</summary>
    public static byte[] WithSequence(ReadOnlySpan<byte> path, int sequence)
    {
        // Java's width of ten includes the minus sign of an overflowed counter.
        string suffix = sequence < 0 ? $"-{-(long)sequence:D9}" : sequence.ToString("D10");
        byte[] whole = new byte[path.Length + suffix.Length];
        path.CopyTo(whole);
        Encoding.ASCII.GetBytes(suffix, whole.AsSpan(path.Length));
        return whole;
    }

    private static bool IsElement(ReadOnlySpan<byte> element) =>
        !element.IsEmpty && !element.SequenceEqual("."u8) && !element.SequenceEqual(".."u8);

    private static bool IsAllowedBeyondAscii(ReadOnlySpan<byte> bytes, out int length)
    {
        if (Rune.DecodeFromUtf8(bytes, out var rune, out length) != OperationStatus.Done)
            return false;
        return rune.Value is >= 0xa0 and < 0xd800 or > 0xf8ff and < 0xfff0;
    }
}
