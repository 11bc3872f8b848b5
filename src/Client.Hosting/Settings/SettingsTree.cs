using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>Reads the znodes of a configuration, and collects their changes until they are published. Not thread-safe.</summary>
/// <remarks>A znode that the client may not read keeps its last value, and so do its descendants. Servers send no event for such a
/// znode, so the tree is also listed from time to time.</remarks>
internal sealed class SettingsTree(
    ICoordinationClient client, string root, ConfigurationLog log, Action<IReadOnlyDictionary<string, string?>> publish)
{
    // A silo answers a batch of this size without stopping its connection.
    private const int ListsPerRequest = 64;
    private const int MaxConcurrentReads = 128;
    private const double CheckedPerSecond = 20;
    private const string Schedule = $"/{JobEntry.Cron}";

    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);
    private readonly SettingSpellings _spellings = new();
    private Dictionary<string, string?> _changes = new(StringComparer.Ordinal);
    private HashSet<string> _denied = [];
    private long _listedAt;
    private int _listed;

    /// <summary>The least time between two checks of the permissions.</summary>
    internal static TimeSpan CheckPeriod { get; } = TimeSpan.FromSeconds(10);

    internal string Root => root;

    internal void Publish()
    {
        log.Denied(_denied);
        _spellings.TakeClashes().ForEach(log.Merged);
        publish(_changes);
        _changes = new(StringComparer.Ordinal);
    }

    /// <summary>Takes the data of a znode; null if it was deleted. A znode without data only contains other values.</summary>
    internal void Set(string path, string? text)
    {
        if (path == root)
            return;
        if (!string.IsNullOrEmpty(text))
        {
            if (!_values.ContainsKey(path))
                _spellings.Add(path);
            _changes[path] = _values[path] = text;
        }
        else if (_values.ContainsKey(path))
        {
            _values.Remove(path);
            _spellings.Remove(path);
            _changes[path] = null;
        }
    }

    /// <summary>Reads everything. Each znode is from another moment.</summary>
    internal async Task ReadAllAsync(CancellationToken cancellationToken)
    {
        (var readable, _denied) = await ListAllAsync(cancellationToken).ConfigureAwait(false);
        await ReadAsync(readable, areWritten: false, cancellationToken).ConfigureAwait(false);
        foreach (string path in _values.Keys.Except(readable).Where(path => !IsHidden(path)).ToList())
            Set(path, null);
    }

    /// <param name="paths">The znodes.</param>
    /// <param name="areWritten">Whether they count as changed even if they have the same data.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    internal async Task ReadAsync(IEnumerable<string> paths, bool areWritten, CancellationToken cancellationToken)
    {
        foreach (string[] some in paths.Chunk(MaxConcurrentReads))
        {
            var reads = await Task.WhenAll(some.Select(path => ReadAsync(path, cancellationToken))).ConfigureAwait(false);
            foreach (var (path, (text, isDenied)) in some.Zip(reads))
            {
                if (isDenied)
                    _denied.Add(path);
                else if (areWritten || text != _values.GetValueOrDefault(path))
                    Set(path, text);
            }
        }
    }

    /// <summary>Finds the deleted settings that were created again with an ACL that hides them.</summary>
    internal async Task<HashSet<string>> FindReplacedAsync(IEnumerable<string> deleted, CancellationToken cancellationToken)
    {
        var replaced = new HashSet<string>();
        await ListAsync(deleted.Where(_values.ContainsKey), replaced, cancellationToken).ConfigureAwait(false);
        _denied.UnionWith(replaced);
        return replaced;
    }

    /// <summary>Finds the unreadable znodes beside the written schedules of jobs.</summary>
    /// <remarks>A schedule completes its entry. Until the next check, the job would run without an option that an ACL
    /// hides.</remarks>
    internal async Task FindHiddenOptionsAsync(IEnumerable<string> written, CancellationToken cancellationToken)
    {
        List<string> entries =
        [
            .. written.Where(path => path.EndsWith(Schedule, StringComparison.OrdinalIgnoreCase) && _values.ContainsKey(path))
                .Select(static path => path[..^Schedule.Length]).Where(entry => entry.Length > root.Length),
        ];
        var (_, denied) = await ListTreesAsync(entries, cancellationToken).ConfigureAwait(false);
        _denied.UnionWith(denied);
    }

    /// <summary>Whether znodes have become readable or unreadable. It is false until a check is due.</summary>
    internal async Task<bool> HaveAclsChangedAsync(CancellationToken cancellationToken)
    {
        var elapsed = client.TimeProvider.GetElapsedTime(_listedAt);
        if (elapsed < CheckPeriod || elapsed.TotalSeconds < _listed / CheckedPerSecond)
            return false;
        var (_, denied) = await ListAllAsync(cancellationToken).ConfigureAwait(false);
        return !denied.SetEquals(_denied);
    }

    private bool IsHidden(string path)
    {
        while (path.Length > root.Length && !_denied.Contains(path))
            path = path[..Math.Max(1, path.LastIndexOf('/'))];
        return _denied.Contains(path);
    }

    private async Task<(string? Text, bool IsDenied)> ReadAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            return ((await OptionalRead.DataAsync(client, path, cancellationToken).ConfigureAwait(false))?.Text, false);
        }
        catch (AccessDeniedException)
        {
            return (null, true);
        }
    }

    private async Task<(List<string> Readable, HashSet<string> Denied)> ListAllAsync(CancellationToken cancellationToken)
    {
        _listedAt = client.TimeProvider.GetTimestamp();
        var (readable, denied) = await ListTreesAsync([root], cancellationToken).ConfigureAwait(false);
        _listed = readable.Count + denied.Count;
        return (readable, denied);
    }

    private async Task<(List<string> Readable, HashSet<string> Denied)> ListTreesAsync(
        List<string> roots, CancellationToken cancellationToken)
    {
        var (readable, denied) = (new List<string>(), new HashSet<string>());
        for (var level = roots; level.Count > 0;)
        {
            var lists = await ListAsync(level, denied, cancellationToken).ConfigureAwait(false);
            readable.AddRange(lists.Select(static list => list.Path));
            level = [.. lists.SelectMany(static list => list.Names, static (list, name) => $"{list.Path.TrimEnd('/')}/{name}")];
        }
        return (readable, denied);
    }

    // A list needs the same permission as the data, and is smaller.
    private async Task<List<ChildrenRead>> ListAsync(
        IEnumerable<string> paths, HashSet<string> denied, CancellationToken cancellationToken)
    {
        var lists = new List<ChildrenRead>();
        foreach (string[] some in paths.Chunk(ListsPerRequest))
        {
            var batch = some.Aggregate(client.BeginRead(), static (batch, path) => batch.GetChildren(path));
            foreach (var result in await batch.ReadAsync(cancellationToken).ConfigureAwait(false))
            {
                if (result is ChildrenRead list)
                    lists.Add(list);
                else if (result is ReadFailed { Reason: AccessDeniedException })
                    denied.Add(result.Path);
                else if (result is ReadFailed { Reason: not NoNodeException } failed)
                    throw failed.Reason;
            }
        }
        return lists;
    }
}
