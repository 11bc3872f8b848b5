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
    private volatile SettingsSnapshot _current = new(ImmutableDictionary.Create<string, string?>(s_keys), null, new([]));

    internal SettingsSnapshot Current => _current;

    internal bool TryGet(string key, out string? value) => _current.Values.TryGetValue(key, out value);

    /// <summary>A name with several spellings has the first in ordinal order. It can become the path of a job, so it must not
    /// depend on the process, or on the order of the changes.</summary>
    internal IEnumerable<string> ChildrenOf(string? parent) =>
        _current.Children.Value[parent is null ? "" : parent + ConfigurationPath.KeyDelimiter]
            .Order(StringComparer.Ordinal).Distinct(s_keys);

    internal void Set(string key, string? value)
    {
        lock (_gate)
        {
            _current = new SettingsSnapshot(_current.Values.SetItem(key, value), _current.Unreadable, _current.Change.Append([key]))
            {
                Ambiguous = _current.Ambiguous,
            };
        }
    }

    /// <summary>Shows the values of some znodes at once. Null removes a value.</summary>
    /// <param name="changes">The values by their paths.</param>
    /// <param name="unreadable">The paths of all znodes that the client may not read.</param>
    /// <returns>Whether this is the first load, or anything has changed.</returns>
    internal bool Apply(IReadOnlyDictionary<string, string?> changes, params string[] unreadable)
    {
        string[] hidden = [.. unreadable.Select(path => path == root ? "" : KeyOf(path)).Order(StringComparer.Ordinal)];
        lock (_gate)
        {
            if (changes.Count == 0 && _current.Unreadable is { } earlier && earlier.SequenceEqual(hidden))
                return false;
            var values = _current.Values.ToBuilder();
            var ambiguous = _current.Ambiguous;
            foreach (var (path, text) in changes)
            {
                string key = KeyOf(path);
                Record(key, path, text);
                values.Remove(key);
                if (_znodes.TryGetValue(key, out var znodes))
                    values[znodes.Select(znode => KeyOf(znode.Path)).Min(StringComparer.Ordinal)!] = znodes[^1].Value;
                bool isAmbiguous = znodes?.Exists(znode => znode.Value != znodes[0].Value) == true;
                ambiguous = isAmbiguous ? ambiguous.Add(key) : ambiguous.Remove(key);
            }
            _current = new SettingsSnapshot(values.ToImmutable(), hidden, _current.Change.Append([.. changes.Keys.Select(KeyOf)]))
            {
                Ambiguous = ambiguous,
            };
            return true;
        }
    }

    private string KeyOf(string path) =>
        path[(root == "/" ? 1 : root.Length + 1)..].Replace("/", ConfigurationPath.KeyDelimiter, StringComparison.Ordinal);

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
}
