namespace Coordination.Client.Hosting;

/// <summary>What one provider has for an entry.</summary>
/// <param name="Name">Its spelling of the entry's key.</param>
/// <param name="Values">The values by their keys below the entry. The entry's own value has the empty key.</param>
/// <param name="IsFromZnodes">Whether the values are live configuration.</param>
internal sealed record LayerEntry(string Name, IReadOnlyDictionary<string, string?> Values, bool IsFromZnodes)
{
    /// <summary>The keys whose znodes the client may not read.</summary>
    internal IReadOnlyList<string> Unreadable { get; init; } = [];

    /// <summary>A key that several znodes have, with different values; null if there is none.</summary>
    internal string? AmbiguousKey { get; init; }

    internal static Dictionary<string, string?> NewValues() => new(StringComparer.OrdinalIgnoreCase);
}

/// <summary>A copy of the entries that one provider has in a section.</summary>
internal interface IEntryLayer
{
    /// <summary>The entries by their names, ignoring case.</summary>
    IReadOnlyDictionary<string, LayerEntry> Entries { get; }

    /// <summary>Updates the copy, and adds the names of the entries that may have changed.</summary>
    void Refresh(HashSet<string> changed);
}
