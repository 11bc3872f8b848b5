using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>The jobs from configuration below one znode.</summary>
internal sealed class JobParent
{
    private readonly CancellationTokenSource _ending;
    private readonly Dictionary<string, NamedJobs> _byName = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, HashSet<NamedJobs>> _dependents = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<string> _sectionIds = [];

    internal JobParent(
        RecurringJobService service, IReadOnlyList<JobSection> sections, CancellationToken stopping, CancellationToken cancelled)
    {
        Service = service;
        Sections = sections;
        Stopping = stopping;
        Cancelled = cancelled;
        _ending = CancellationTokenSource.CreateLinkedTokenSource(stopping, cancelled);
        Ending = _ending.Token;
        Stored = new StoredJobs(service, Path);
        // Two sections can have one path, as two roots have.
        foreach (var (index, section) in sections.Index())
        {
            bool isTaken = _sectionIds.Contains(section.Path, StringComparer.OrdinalIgnoreCase);
            _sectionIds.Add(isTaken ? FormattableString.Invariant($"{section.Path}#{index}") : section.Path);
        }
    }

    /// <summary>Guards this object, and all its <see cref="NamedJobs"/> with their parts.</summary>
    internal Lock Gate { get; } = new();

    internal RecurringJobService Service { get; }

    internal IReadOnlyList<JobSection> Sections { get; }

    internal StoredJobs Stored { get; }

    /// <summary>No new work starts.</summary>
    internal CancellationToken Stopping { get; }

    /// <summary>Running work must end.</summary>
    internal CancellationToken Cancelled { get; }

    /// <summary>Either of the two, or the failure of the loop.</summary>
    internal CancellationToken Ending { get; }

    internal string Path => Sections[0].Parent;

    internal ICoordinationClient Client => Service.Client;

    internal SchedulingLog Log => Service.Log;

    /// <summary>The jobs that this instance runs.</summary>
    internal List<RunningDefinition> ListJobs()
    {
        lock (Gate)
            return [.. _byName.Values.SelectMany(static jobs => jobs.Running)];
    }

    /// <summary>Takes the changed entries of each section.</summary>
    internal void Apply(List<List<(string Name, JobEntry? Entry)>> changes)
    {
        lock (Gate)
        {
            foreach (var (section, entries) in changes.Index())
            {
                foreach (var (name, entry) in entries)
                {
                    if (entry is not null && !_byName.ContainsKey(name))
                        _byName[name] = new NamedJobs(this, name);
                    _byName.GetValueOrDefault(name)?.Set(section, _sectionIds[section], entry);
                }
            }
        }
    }

    /// <summary>Replaces the names on which some jobs depend.</summary>
    internal void SetDependencies(NamedJobs jobs, IEnumerable<string> earlier, IEnumerable<string> names)
    {
        foreach (string name in earlier)
        {
            if (_dependents.TryGetValue(name, out var dependents) && dependents.Remove(jobs) && dependents.Count == 0)
                _dependents.Remove(name);
        }
        foreach (string name in names)
        {
            _dependents.TryAdd(name, []);
            _dependents[name].Add(jobs);
        }
    }

    /// <summary>Called when a job has got its path. Its dependents may have expected another spelling.</summary>
    internal void NotifyDependents(string name)
    {
        foreach (var dependent in _dependents.GetValueOrDefault(name) ?? [])
            dependent.LookUpAgain();
    }

    internal void Forget(string name) => _byName.Remove(name);

    /// <summary>Starts no further work, and waits for the running work.</summary>
    internal async Task StopAsync()
    {
        await _ending.CancelAsync().ConfigureAwait(false);
        List<Task> loops;
        lock (Gate)
            loops = [.. _byName.Values.Select(static jobs => jobs.Completion)];
        await Task.WhenAll(loops).ConfigureAwait(false);
        _ending.Dispose();
    }
}
