using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>Turns the changes of a cache into those of settings. Not thread-safe.</summary>
/// <remarks>A znode that the client may not read keeps its last value, and so do its descendants.</remarks>
internal sealed class SettingsTree(string root, ConfigurationLog log)
{
    private const string Schedule = $"/{JobEntry.Cron}";

    private readonly HashSet<string> _withValues = new(StringComparer.Ordinal);
    private readonly SettingSpellings _spellings = new();

    /// <summary>Whether a znode completes the entry of a job, which must not run without an option that an ACL hides.</summary>
    internal bool IsSchedule(string path) =>
        path.EndsWith(Schedule, StringComparison.OrdinalIgnoreCase) && path.Length - Schedule.Length > root.Length;

    /// <summary>Returns the changed values by path; null for a removed one. A znode without data only contains other
    /// values.</summary>
    internal Dictionary<string, string?> Apply(CacheUpdate update)
    {
        var changes = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (var (path, _, now) in update.Changes.Where(change => change.Path != root && !change.IsUnreadable))
        {
            if (now is { Data.IsEmpty: false } znode)
            {
                if (_withValues.Add(path))
                    _spellings.Add(path);
                changes[path] = znode.Text;
            }
            else if (_withValues.Remove(path))
            {
                _spellings.Remove(path);
                changes[path] = null;
            }
        }
        log.Denied(update.Unreadable);
        _spellings.TakeClashes().ForEach(log.Merged);
        return changes;
    }
}
