using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>The entries of a live provider. It reads only those whose keys have changed.</summary>
/// <param name="provider">The provider.</param>
/// <param name="prefix">What the keys of the section begin with.</param>
internal sealed class LiveLayer(CoordinationConfigurationProvider provider, string prefix) : IEntryLayer
{
    private static readonly StringComparer s_keys = StringComparer.OrdinalIgnoreCase;

    private readonly Dictionary<string, LayerEntry> _entries = new(s_keys);
    private SettingsChange? _seen;
    private string[] _unreadable = [];

    public IReadOnlyDictionary<string, LayerEntry> Entries => _entries;

    public void Refresh(HashSet<string> changed)
    {
        var snapshot = provider.Snapshot;
        var keys = _seen?.KeysUntil(snapshot.Change);
        if (keys is null)
        {
            changed.UnionWith(_entries.Keys);
            _entries.Clear();
            _unreadable = [];
            keys = [.. snapshot.Values.Keys];
        }
        string[] unreadable = snapshot.Unreadable ?? [];
        keys.AddRange(unreadable.Except(_unreadable).Concat(_unreadable.Except(unreadable)));
        var unreadableByName = ByName(unreadable);
        foreach (var group in ByName(keys))
        {
            changed.Add(group.Key);
            Update(snapshot, group.Key, group, [.. unreadableByName[group.Key]]);
        }
        _seen = snapshot.Change;
        _unreadable = unreadable;
    }

    private void Update(SettingsSnapshot snapshot, string name, IEnumerable<string> changedKeys, List<string> unreadable)
    {
        _entries.Remove(name, out var earlier);
        var earlierKeys = earlier?.Values.Keys.Select(key => prefix + (key is "" ? name : ConfigurationPath.Combine(name, key)));
        var values = LayerEntry.NewValues();
        var existing = new List<string>();
        foreach (string key in changedKeys.Concat(earlierKeys ?? []))
        {
            if (!snapshot.Values.TryGetKey(key, out string spelled))
                continue;
            values[KeyOf(spelled)] = snapshot.Values[key];
            existing.Add(spelled);
        }
        if ((existing.Count > 0 ? existing : unreadable).Select(NameOf).Min(StringComparer.Ordinal) is not { } spelling)
            return;
        _entries[name] = new LayerEntry(spelling, values, IsFromZnodes: true)
        {
            Unreadable = unreadable.ConvertAll(KeyOf),
            AmbiguousKey = existing.Where(snapshot.Ambiguous.Contains).Select(KeyOf).Min(StringComparer.Ordinal),
        };
    }

    private ILookup<string, string> ByName(IEnumerable<string> keys) =>
        keys.Where(key => key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)).ToLookup(NameOf, s_keys);

    private string NameOf(string key) => key[prefix.Length..].Split(ConfigurationPath.KeyDelimiter, 2)[0];

    private string KeyOf(string key) => key[prefix.Length..].Split(ConfigurationPath.KeyDelimiter, 2) is [_, var rest] ? rest : "";
}
