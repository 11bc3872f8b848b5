using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>Follows the entries of a section. It copies each provider separately, so that a reload costs time only in the provider
/// that has changed, and a provider that fails keeps its entries. Not thread-safe.</summary>
/// <param name="section">The section.</param>
/// <param name="application">The application's configuration, which usually is the root of the section.</param>
/// <param name="log">Receives the failures of providers.</param>
internal sealed class SectionReader(IConfiguration section, IConfiguration? application, SchedulingLog log)
{
    private readonly IConfigurationRoot? _root = RootOf(section, application);
    private readonly SectionProvider _whole = new(section);
    private readonly HashSet<string> _changed = new(StringComparer.OrdinalIgnoreCase);
    private List<(IConfigurationProvider Provider, IEntryLayer Layer)> _layers = [];
    private List<LiveSection> _wrapped = [];
    private List<SettingsSnapshot> _snapshots = [];
    private int _loads;

    /// <summary>Whether a refresh must follow without a reload.</summary>
    internal bool IsUnsettled => Others.Any(static layer => layer.IsUnsettled);

    /// <summary>Whether a file with entries is read again when it changes.</summary>
    internal bool FollowsFile => Others.Any(static layer => layer.FollowsFile);

    /// <summary>Whether such a file may have other values. That costs only the keys of one entry for each file.</summary>
    internal bool HasFileChanged => Others.Any(static layer => layer.FollowsFile && layer.MayHaveChanged);

    private IEnumerable<ProviderLayer> Others => _layers.Select(static one => one.Layer).OfType<ProviderLayer>();

    private string? SectionPath => _root is null ? null : (section as IConfigurationSection)?.Path;

    /// <summary>Reads what has changed.</summary>
    /// <returns>What the section waits for; null if it is complete.</returns>
    internal string? Refresh()
    {
        UpdateLayers();
        var live = LiveSection.Of(section);
        if (LiveSection.MissingIn(live) is { } missing)
            return missing;
        _wrapped = live.FindAll(one => !_layers.Exists(known => known.Provider == one.Provider));
        bool readsAll = MayRootHaveReloaded(live);
        foreach (var (_, layer) in _layers)
        {
            if (layer is not ProviderLayer other)
                layer.Refresh(_changed);
            else if (readsAll || other.MayHaveChanged)
                Refresh(other);
        }
        return Others.FirstOrDefault(static layer => !layer.WasRead) is { } unread ? $"the values of {unread.Description}" : null;
    }

    /// <summary>The entries that may have changed since the last call. One that was removed is null.</summary>
    internal List<(string Name, JobEntry? Entry)> TakeChanges()
    {
        var changes = _changed.Select(name => (name, Merge(name))).ToList();
        _changed.Clear();
        return changes;
    }

    private static IConfigurationRoot? RootOf(IConfiguration section, IConfiguration? application) =>
        section is IConfigurationSection && application is IConfigurationRoot root && HasTokenOf(section, root)
            ? root
            : section as IConfigurationRoot;

    // A section has the reload token of its root. Between two reloads, the root keeps its token.
    private static bool HasTokenOf(IConfiguration section, IConfigurationRoot root)
    {
        var before = root.GetReloadToken();
        var own = section.GetReloadToken();
        return own == before || own == root.GetReloadToken();
    }

    private static IEnumerable<IConfigurationProvider> ProvidersOf(IConfigurationRoot root) => root.Providers.SelectMany(
        static provider => provider is ChainedConfigurationProvider { Configuration: IConfigurationRoot chained }
            ? ProvidersOf(chained)
            : [provider]);

    // An application can add and remove sources while it runs.
    private void UpdateLayers()
    {
        List<IConfigurationProvider> providers = _root is null ? [_whole] : [.. ProvidersOf(_root)];
        if (providers.SequenceEqual(_layers.Select(static one => one.Provider)))
            return;
        _changed.UnionWith(_layers.SelectMany(static one => one.Layer.Entries.Keys));
        _layers = providers.ConvertAll(one => (one, _layers.Find(known => known.Provider == one).Layer ?? CreateLayer(one)));
    }

    // After a reload of the root, any provider can have other values without having reported that. A live provider counts these
    // reloads, but the providers after it load later. So a reload that no provider explains counts, too.
    private bool MayRootHaveReloaded(List<LiveSection> live)
    {
        int loads = live.Sum(static one => one.Provider.Loads);
        var snapshots = live.ConvertAll(static one => one.Provider.Snapshot);
        bool isExplained = !snapshots.SequenceEqual(_snapshots) || Others.Any(static layer => layer.MayHaveChanged);
        bool mayHaveReloaded = live.Count == 0 || loads != _loads || !isExplained;
        _loads = loads;
        _snapshots = snapshots;
        return mayHaveReloaded;
    }

    private IEntryLayer CreateLayer(IConfigurationProvider provider) => provider is CoordinationConfigurationProvider live
        ? new LiveLayer(live, SectionPath is null ? "" : SectionPath + ConfigurationPath.KeyDelimiter)
        : new ProviderLayer(provider, SectionPath, key => _wrapped.Exists(one => one.Provider.TryGet(one.Prefix + key, out _)));

    private void Refresh(ProviderLayer layer)
    {
        string? earlier = layer.Failure;
        layer.Refresh(_changed);
        if (layer.Failure is { } failure && failure != earlier)
            log.JobSourceFailed(layer.Description, failure.TrimEnd('.'));
    }

    // As in the configuration itself, the last provider decides about a value and about the spelling of the name.
    private JobEntry? Merge(string name)
    {
        var parts = _layers.Select(one => one.Layer.Entries.GetValueOrDefault(name)).OfType<LayerEntry>().ToList();
        if (parts.Count == 0)
            return null;
        var values = LayerEntry.NewValues();
        foreach (var (key, value) in parts.SelectMany(static part => part.Values))
            values[key] = value;
        return new JobEntry(parts[^1].Name, values)
        {
            IsFromZnodes = parts.TrueForAll(static part => part.IsFromZnodes),
            Unreadable = [.. parts.SelectMany(static part => part.Unreadable)],
            AmbiguousKey = parts.Find(static part => part.AmbiguousKey is { Length: > 0 })?.AmbiguousKey,
        };
    }
}
