using System.Collections.Immutable;
using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>The settings as the application sees them. Readers take no lock, and a change copies only what it touches.</summary>
internal sealed class SettingKeys(string root)
{
    private static readonly StringComparer s_keys = StringComparer.OrdinalIgnoreCase;

    private readonly Lock _gate = new();
    // Keys ignore case, and a name can contain a colon, so several znodes can have one key. The last that was written wins.
    private readonly Dictionary<string, List<(string Path, string Value)>> _znodes = new(s_keys);
    private volatile Snapshot _current = new(ImmutableDictionary.Create<string, string?>(s_keys));

    internal bool TryGet(string key, out string? value) => _current.Values.TryGetValue(key, out value);

    internal IEnumerable<string> ChildrenOf(string? parent) =>
        _current.Children.Value[parent is null ? "" : parent + ConfigurationPath.KeyDelimiter];

    internal void Set(string key, string? value)
    {
        lock (_gate)
            _current = new Snapshot(_current.Values.SetItem(key, value));
    }

    /// <summary>Shows the values of some znodes at once. Null removes a value.</summary>
    internal void Apply(IReadOnlyDictionary<string, string?> changes)
    {
        int start = root == "/" ? 1 : root.Length + 1;
        lock (_gate)
        {
            var values = _current.Values.ToBuilder();
            foreach (var (path, text) in changes)
            {
                string key = path[start..].Replace("/", ConfigurationPath.KeyDelimiter, StringComparison.Ordinal);
                Record(key, path, text);
                if (_znodes.TryGetValue(key, out var znodes))
                    values[key] = znodes[^1].Value;
                else
                    values.Remove(key);
            }
            _current = new Snapshot(values.ToImmutable());
        }
    }

    private void Record(string key, string path, string? value)
    {
        var znodes = _znodes.GetValueOrDefault(key) ?? new(1);
        znodes.RemoveAll(znode => znode.Path == path);
        if (value is not null)
            znodes.Add((path, value));
        if (znodes.Count == 0)
            _znodes.Remove(key);
        else
            _znodes[key] = znodes;
    }

    private sealed class Snapshot(ImmutableDictionary<string, string?> values)
    {
        internal ImmutableDictionary<string, string?> Values { get; } = values;

        /// <summary>The names after each prefix. Binding lists each section, so a search of all keys would be quadratic.</summary>
        internal Lazy<ILookup<string, string>> Children { get; } =
            new(() => values.Keys.SelectMany(Split).ToLookup(static part => part.Prefix, static part => part.Name, s_keys));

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
}
