using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;

namespace Coordination.Client.Hosting;

internal sealed record JobSection(Type Type, IConfiguration Entries, string Parent, DistributedJobOptions Defaults);

/// <summary>Runs a job for each entry of the configured sections, and follows their changes.</summary>
internal sealed class JobSectionLoop(
    RecurringJobService service, IReadOnlyList<JobSection> sections, CancellationToken stopping, CancellationToken cancelled)
{
    private static readonly TimeSpan _restartDelay = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, ActiveJob> _active = [];
    private readonly Dictionary<string, (Task Task, CancellationTokenSource Undone)> _removals = [];
    private readonly Dictionary<(JobSection Section, string Name), (JobEntry Entry, string? Path)> _invalid = [];

    // Includes the jobs that only finish their work.
    private readonly List<Task> _runs = [];

    internal async Task RunAsync()
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stopping, cancelled);
        var signal = new ChangeSignal();
        var subscriptions = sections.Select(one => ChangeToken.OnChange(one.Entries.GetReloadToken, () => signal.Notify(default)))
            .ToList();
        try
        {
            while (true)
            {
                signal.Reset();
                Update();
                await signal.Changed.WaitAsync(either.Token).ConfigureAwait(false);
            }
        }
        finally
        {
            subscriptions.ForEach(static subscription => subscription.Dispose());
            foreach (var job in _active.Values)
                await job.Replaced.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(_runs).ConfigureAwait(false);
        }
    }

    private void Update()
    {
        _runs.RemoveAll(static run => run.IsCompletedSuccessfully);
        foreach (var (path, _) in _removals.Where(static pair => pair.Value.Task.IsCompleted).ToList())
            _removals.Remove(path);
        var entries = sections
            .SelectMany(static one => JobEntry.ReadAll(one.Entries), static (one, read) => (one, read.Name, read.Entry)).ToList();
        RemoveOthers([.. entries.Select(static entry => (entry.one, entry.Name))]);
        foreach (var (section, name, entry) in entries)
        {
            if (entry is not null)
                Update(section, name, entry);
        }
    }

    private void RemoveOthers(HashSet<(JobSection Section, string Name)> present)
    {
        foreach (var (path, job) in _active.Where(pair => !present.Contains((pair.Value.Section, pair.Value.Name))).ToList())
        {
            _active.Remove(path);
            job.Replaced.Cancel();
            BeginRemoval(path, job.Work);
        }
        // Earlier instances may have run an entry that was never valid in this one.
        foreach (var (key, (_, path)) in _invalid.Where(pair => !present.Contains(pair.Key)).ToList())
        {
            _invalid.Remove(key);
            if (path is not null && !service.IsRegistered(path) && !_active.ContainsKey(path) && !_removals.ContainsKey(path))
                BeginRemoval(path, Task.CompletedTask);
        }
    }

    private void Update(JobSection section, string name, JobEntry entry)
    {
        string? path = null;
        try
        {
            if (name.Contains('/', StringComparison.Ordinal))
                throw new FormatException("its name must not contain a slash");
            path = SchedulingRules.CheckPath(RecurringJobServiceCollectionExtensions.PathOf(section.Parent, name));
            Apply(section, name, path, entry);
            _invalid.Remove((section, name));
        }
        catch (Exception exception) when (exception is FormatException or ArgumentException)
        {
            if (!entry.HasValuesOf(_invalid.GetValueOrDefault((section, name)).Entry))
                service.Log.JobEntryIsInvalid(section.Entries.GetSection(name).Path, exception.Message);
            _invalid[(section, name)] = (entry, path);
        }
    }

    private void Apply(JobSection section, string name, string path, JobEntry entry)
    {
        var previous = _active.GetValueOrDefault(path);
        if (service.IsRegistered(path) || (previous is not null && previous.Section != section))
            throw new FormatException($"another job has the path {path}");
        if (previous is not null && previous.Entry.HasDefinitionOf(entry))
        {
            previous.Entry = entry;
            return;
        }
        var replaced = new CancellationTokenSource();
        var recipe = service.Create(path, entry.Parse(section.Type, section.Defaults), replaced.Token);
        var job = new ActiveJob(section, name, recipe, replaced) { Entry = entry };
        previous?.Replaced.Cancel();
        var run = RunAsync(job, UndoRemovalAsync(path));
        job.Work = Task.WhenAll(run, previous?.Work ?? Task.CompletedTask);
        _active[path] = job;
        _runs.Add(run);
    }

    // The znodes keep the runs of an earlier definition apart. Only its removal must not come after this start.
    private async Task RunAsync(ActiveJob job, Task earlierRemoval)
    {
        await earlierRemoval.ConfigureAwait(false);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(stopping, cancelled, job.Replaced.Token);
        while (!any.IsCancellationRequested)
        {
            try
            {
                await job.Recipe.RunAsync(WorkAsync, stopping, cancelled).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
            catch (Exception exception)
            {
                service.Log.JobCannotRun(job.Recipe.Path, exception);
                await Task.Delay(_restartDelay, job.Recipe.Time, any.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        Task WorkAsync(JobTick tick, CancellationToken token) => service.WorkAsync(job.Section.Type, job.Entry, tick, token);
    }

    private void BeginRemoval(string path, Task work)
    {
        var undone = new CancellationTokenSource();
        var removal = RemoveAsync(path, work, undone.Token);
        _removals[path] = (removal, undone);
        _runs.Add(removal);
    }

    // A removal that is recorded after the entry has returned would drop the ticks that are due by then.
    private Task UndoRemovalAsync(string path)
    {
        if (!_removals.TryGetValue(path, out var removal))
            return Task.CompletedTask;
        removal.Undone.Cancel();
        return removal.Task;
    }

    private async Task RemoveAsync(string path, Task work, CancellationToken undone)
    {
        using var any = CancellationTokenSource.CreateLinkedTokenSource(stopping, cancelled, undone);
        bool isRecorded = false;
        try
        {
            await service.RecordRemovalAsync(path, any.Token).ConfigureAwait(false);
            isRecorded = true;
            // A claim that was on its way can have restored the schedule.
            await work.WaitAsync(any.Token).ConfigureAwait(false);
            await service.RecordRemovalAsync(path, any.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (isRecorded || undone.IsCancellationRequested)
        {
            // The application stops, or the entry has returned.
        }
        catch (Exception exception) when (
            exception is CoordinationException or InvalidDataException or OperationCanceledException or ObjectDisposedException)
        {
            service.Log.JobNotRemoved(path, exception.Message);
        }
    }

    private sealed record ActiveJob(JobSection Section, string Name, DistributedJob Recipe, CancellationTokenSource Replaced)
    {
        /// <summary>The last valid entry.</summary>
        public required JobEntry Entry { get; set; }

        /// <summary>Ends when this definition and those that it has replaced have finished their runs.</summary>
        public Task Work { get; set; } = Task.CompletedTask;
    }
}
