using System.Collections.Immutable;
using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>The settings of a live provider at one time.</summary>
/// <param name="values">The values by their keys.</param>
/// <param name="unreadable">The keys whose znodes the client may not read. The root has the empty key. It is null until the first
/// load.</param>
/// <param name="change">The change that has led to these values.</param>
internal sealed class SettingsSnapshot(ImmutableDictionary<string, string?> values, string[]? unreadable, SettingsChange change)
{
    internal ImmutableDictionary<string, string?> Values { get; } = values;

    internal string[]? Unreadable => unreadable;

    internal SettingsChange Change => change;

    /// <summary>The keys that several znodes have, with different values. Which one wins depends on the order of the
    /// reads.</summary>
    internal ImmutableHashSet<string> Ambiguous { get; init; } = ImmutableHashSet.Create<string>(StringComparer.OrdinalIgnoreCase);

    /// <summary>The names after each prefix. Binding lists each section, so a search of all keys would be quadratic.</summary>
    internal Lazy<ILookup<string, string>> Children { get; } = new(() => values.Keys.SelectMany(Split)
        .ToLookup(static part => part.Prefix, static part => part.Name, StringComparer.OrdinalIgnoreCase));

    private static IEnumerable<(string Prefix, string Name)> Split(string key)
    {
        int start = 0;
        foreach (string name in key.Split(ConfigurationPath.KeyDelimiter))
        {
            yield return (key[..start], name);
            start += name.Length + 1;
        }
    }
}

/// <summary>The keys of one change. It links only to the later changes, so it is freed when no reader still needs it.</summary>
internal sealed class SettingsChange(string[] keys)
{
    private readonly string[] _keys = keys;
    private volatile SettingsChange? _next;

    internal SettingsChange Append(string[] changed)
    {
        var next = new SettingsChange(changed);
        _next = next;
        return next;
    }

    /// <summary>The keys of the later changes, up to the last one.</summary>
    /// <returns>Null if the last one is not among them, because the provider has begun again with other servers.</returns>
    internal List<string>? KeysUntil(SettingsChange last)
    {
        var changed = new List<string>();
        for (var change = this; change != last; changed.AddRange(change._keys))
        {
            change = change._next;
            if (change is null)
                return null;
        }
        return changed;
    }
}
