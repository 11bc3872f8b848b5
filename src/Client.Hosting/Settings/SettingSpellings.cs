namespace Coordination.Client.Hosting;

/// <summary>Finds siblings whose names differ only in case, and which therefore have one key. Not thread-safe.</summary>
internal sealed class SettingSpellings
{
    // For each spelling of a name, the number of values at or below its path.
    private readonly Dictionary<(string Parent, string Name), Dictionary<string, int>> _spellings = [];
    private readonly HashSet<(string Parent, string Name)> _unreported = [];

    internal void Add(string path) => Count(path, 1);

    internal void Remove(string path) => Count(path, -1);

    /// <summary>The paths of each clash that has begun since the last call, and still exists.</summary>
    internal List<string[]> TakeClashes()
    {
        var clashes = _unreported.Select(key => _spellings[key].Keys.Order(StringComparer.Ordinal).ToArray()).ToList();
        _unreported.Clear();
        return clashes;
    }

    private void Count(string path, int change)
    {
        while (path.Length > 0)
        {
            int slash = path.LastIndexOf('/');
            var key = (Parent: path[..slash], Name: path[slash..].ToUpperInvariant());
            var counts = _spellings.GetValueOrDefault(key) ?? [];
            int before = counts.GetValueOrDefault(path);
            if (before + change == 0)
                counts.Remove(path);
            else
                counts[path] = before + change;
            if (counts.Count == 0)
                _spellings.Remove(key);
            else
                _spellings[key] = counts;
            if (counts.Count < 2)
                _unreported.Remove(key);
            else if (before == 0)
                _unreported.Add(key);
            path = key.Parent;
        }
    }
}
