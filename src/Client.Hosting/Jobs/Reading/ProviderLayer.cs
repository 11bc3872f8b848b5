using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;

namespace Coordination.Client.Hosting;

/// <summary>The entries of any other provider. While the provider has failed, they stay as they were.</summary>
/// <remarks>A provider of .NET searches all its keys for each list of children, and lists a child once for each key at or below it.
/// So an entry whose number and known values are the same is unchanged, and needs no list of its own.</remarks>
/// <param name="provider">The provider.</param>
/// <param name="section">The path of the section; null for the root.</param>
/// <param name="isLive">Whether a key of the section is from a live provider inside this one.</param>
internal sealed class ProviderLayer(IConfigurationProvider provider, string? section, Func<string, bool> isLive) : IEntryLayer
{
    private const int MaxTries = 3;

    private static readonly StringComparer s_keys = StringComparer.OrdinalIgnoreCase;

    private Dictionary<string, LayerEntry>? _entries;
    private IChangeToken? _token;
    private bool _listsEachKey;

    public IReadOnlyDictionary<string, LayerEntry> Entries => _entries ?? [];

    internal string Description => provider.ToString() ?? "a provider";

    internal bool WasRead => _entries is not null;

    internal bool FollowsFile => Entries.Count > 0 && provider is FileConfigurationProvider { Source.ReloadOnChange: true };

    /// <summary>Why the entries are not the provider's present ones; null if they are.</summary>
    internal string? Failure { get; private set; }

    /// <summary>Whether the last read did not finish, so that it must be repeated without a reload.</summary>
    internal bool IsUnsettled { get; private set; }

    /// <summary>A file with a syntax error loses its values without a report.</summary>
    internal bool MayHaveChanged => IsUnsettled || _token is not { HasChanged: false }
        || (Failure is null && Entries.Values.FirstOrDefault() is { } sample && !HasValuesOf(sample));

    public void Refresh(HashSet<string> changed)
    {
        try
        {
            IsUnsettled = true;
            for (int tries = 0; tries < MaxTries && IsUnsettled; tries++)
                IsUnsettled = !TryRefresh(changed);
        }
        catch (Exception exception)
        {
            // A provider is the application's code, and can throw anything.
            Failure = $"has failed: {exception.Message}";
        }
    }

    // A provider replaces its values before it reports the reload. So while a token is unchanged, the values change at most once,
    // and two equal reads are both from one time.
    private bool TryRefresh(HashSet<string> changed)
    {
        _token = provider.GetReloadToken();
        var earlier = Entries;
        var read = Read(earlier);
        string? failure = read.Count == 0 && earlier.Count > 0 ? SettingsFile.FailureOf(provider) : null;
        if (Differences(read, Read(read)).Any() || _token.HasChanged)
            return false;
        Failure = failure;
        if (failure is not null)
            return true;
        changed.UnionWith(Differences(earlier, read));
        _entries = read;
        return true;
    }

    private static IEnumerable<string> Differences(
        IReadOnlyDictionary<string, LayerEntry> earlier, IReadOnlyDictionary<string, LayerEntry> later) =>
        later.Where(pair => !ReferenceEquals(pair.Value, earlier.GetValueOrDefault(pair.Key))).Select(static pair => pair.Key)
            .Concat(earlier.Keys.Where(name => !later.ContainsKey(name)));

    /// <returns>The entries. Those that are unchanged are the known objects.</returns>
    private Dictionary<string, LayerEntry> Read(IReadOnlyDictionary<string, LayerEntry> known)
    {
        var names = List(section);
        if (!_listsEachKey && names.Count > 1)
            List(null);
        var entries = new Dictionary<string, LayerEntry>(s_keys);
        foreach (var (name, count) in names)
        {
            var earlier = known.GetValueOrDefault(name) is { } found && found.Name == name ? found : null;
            if (_listsEachKey && earlier?.Values.Count == count && HasValuesOf(earlier))
            {
                entries[name] = earlier;
                continue;
            }
            var values = LayerEntry.NewValues();
            AddValues(values, name, "", count);
            bool isSame = earlier?.Values.Count == values.Count
                && earlier.Values.All(pair => values.TryGetValue(pair.Key, out string? value) && value == pair.Value);
            if (values.Count > 0)
                entries[name] = isSame ? earlier! : new(name, values, values.Keys.All(key => isLive(Join(name, key))));
        }
        return entries;
    }

    private void AddValues(Dictionary<string, string?> values, string name, string key, int count)
    {
        string path = PathOf(name, key);
        bool hasValue = provider.TryGet(path, out string? value);
        if (hasValue)
            values[key] = value;
        if (_listsEachKey && hasValue && count == 1)
            return;
        foreach (var (child, keys) in List(path))
            AddValues(values, name, key is "" ? child : ConfigurationPath.Combine(key, child), keys);
    }

    private List<KeyValuePair<string, int>> List(string? parent)
    {
        var children = provider.GetChildKeys([], parent).Where(static name => name is not "")
            .CountBy(static name => name, s_keys).ToList();
        _listsEachKey |= children.Exists(static child => child.Value > 1);
        return children;
    }

    private bool HasValuesOf(LayerEntry entry) =>
        entry.Values.All(pair => provider.TryGet(PathOf(entry.Name, pair.Key), out string? value) && value == pair.Value);

    private string PathOf(string name, string key) =>
        section is null ? Join(name, key) : ConfigurationPath.Combine(section, Join(name, key));

    private static string Join(string name, string key) => key is "" ? name : ConfigurationPath.Combine(name, key);
}
