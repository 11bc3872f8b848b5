using System.Collections.Concurrent;
using Coordination.Storage;

namespace Coordination.Server.Background;

/// <summary>The background tasks of a silo. Health checks, findings and metrics report which of them fail or hang.</summary>
internal sealed class BackgroundTasks(TimeProvider time)
{
    private readonly ConcurrentDictionary<string, BackgroundTask> _all = new();

    /// <summary>All tasks, by name.</summary>
    public IEnumerable<BackgroundTask> All => _all.Values.OrderBy(static task => task.Name, StringComparer.Ordinal);

    public IEnumerable<BackgroundTask> Stuck => All.Where(static task => task.IsStuck);

    /// <summary>Gets the task with a name, or adds it.</summary>
    public BackgroundTask Get(string name) => _all.GetOrAdd(name, name => new BackgroundTask(name, time));

    /// <summary>Gets or adds a task whose steps take longer than usual.</summary>
    public BackgroundTask Get(string name, TimeSpan maxStep) =>
        _all.GetOrAdd(name, name => new BackgroundTask(name, time) { MaxStep = maxStep });

    /// <summary>Adds a task of the store, which exists before the silo's services.</summary>
    public void Add(BackgroundTask task) => _all[task.Name] = task;
}
