namespace Coordination.Protocol;

/// <summary>The extension <c>copy</c>: two suffixes of a path, with which a client reads the type of a znode and raises a sequence
/// counter.</summary>
/// <remarks>Both begin with a null character. Every server without the extension answers such a path with BADARGUMENTS, also in a
/// multi and also as the leader to which a write was forwarded. So the extension needs no discovery and no format level.</remarks>
internal static class CopyExtension
{
    /// <summary>Makes <c>exists</c> respond with the mode and the time to live after the Stat.</summary>
    public const string TypeSuffix = "\0type";

    /// <summary>Makes a create raise the counter of the parent to the number in its data.</summary>
    public const string CounterSuffix = "\0counter";

    /// <returns>Whether the path had <see cref="TypeSuffix"/>.</returns>
    public static bool TryRemoveType(ref ReadOnlySpan<byte> path) => TryRemove(ref path, "\0type"u8);

    /// <returns>Whether the path had <see cref="CounterSuffix"/>.</returns>
    public static bool TryRemoveCounter(ref ReadOnlySpan<byte> path) => TryRemove(ref path, "\0counter"u8);

    private static bool TryRemove(ref ReadOnlySpan<byte> path, ReadOnlySpan<byte> suffix)
    {
        if (!path.EndsWith(suffix))
            return false;
        path = path[..^suffix.Length];
        return true;
    }
}
