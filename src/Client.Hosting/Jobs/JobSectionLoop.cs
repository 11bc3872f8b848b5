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
    private readonly Dictionary<(JobSection Section, string Name), JobEntry> _reported = [];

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
        var entries = sections.SelectMany(static one => one.Entries.GetChildren(), static (one, child) => (one, child)).ToList();
        var keys = entries.Select(static entry => (entry.one, entry.child.Key)).ToHashSet();
        foreach (var key in _reported.Keys.Except(keys).ToList())
            _reported.Remove(key);
        foreach (var job in _active.Values.Where(job => !job.IsRemoved && !keys.Contains((job.Section, job.Name))))
        {
            job.Replaced.Cancel();
            job.Removal = RemoveAsync(job);
            _runs.Add(job.Removal);
        }
        foreach (var (path, _) in _active.Where(static pair => pair.Value.Removal is { IsCompleted: true }).ToList())
            _active.Remove(path);
        foreach (var (section, child) in entries)
            Update(section, child);
    }

    private void Update(JobSection section, IConfigurationSection child)
    {
        var entry = new JobEntry(child);
        // A reload during the reads could give a mixture of two versions. It causes another update.
        if (!entry.HasValuesOf(new JobEntry(child)))
            return;
        try
        {
            Apply(section, child.Key, entry);
            _reported.Remove((section, child.Key));
        }
        catch (Exception exception) when (exception is FormatException or ArgumentException)
        {
            if (!entry.HasValuesOf(_reported.GetValueOrDefault((section, child.Key))))
                service.Log.JobEntryIsInvalid(child.Path, exception.Message);
            _reported[(section, child.Key)] = entry;
        }
    }

    private void Apply(JobSection section, string name, JobEntry entry)
    {
        if (name.Contains('/', StringComparison.Ordinal))
            throw new FormatException("its name must not contain a slash");
        string path = RecurringJobServiceCollectionExtensions.PathOf(section.Parent, name);
        var previous = _active.GetValueOrDefault(path);
        if (service.IsRegistered(path) || (previous is { IsRemoved: false } && previous.Section != section))
            throw new FormatException($"another job has the path {path}");
        if (previous is { IsRemoved: false } && previous.Entry.HasDefinitionOf(entry))
        {
            previous.Entry = entry;
            return;
        }
        var replaced = new CancellationTokenSource();
        var recipe = service.Create(path, entry.Parse(section.Type, section.Defaults), replaced.Token);
        var job = new ActiveJob(section, name, recipe, replaced) { Entry = entry };
        previous?.Replaced.Cancel();
        var run = RunAsync(job, previous?.Removal ?? Task.CompletedTask);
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

    private async Task RemoveAsync(ActiveJob job)
    {
        await job.Work.ConfigureAwait(false);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stopping, cancelled);
        try
        {
            await Attempts.RunAsync(job.Recipe.Client, () => job.Recipe.Store.RemoveScheduleAsync(either.Token), either.Token)
                .ConfigureAwait(false);
        }
        catch (NoNodeException)
        {
            // An operator has deleted the job, too.
        }
        catch (Exception exception) when (
            exception is CoordinationException or InvalidDataException or OperationCanceledException or ObjectDisposedException)
        {
            service.Log.JobNotRemoved(job.Recipe.Path, exception.Message);
        }
    }

    private sealed record ActiveJob(JobSection Section, string Name, DistributedJob Recipe, CancellationTokenSource Replaced)
    {
        /// <summary>The last valid entry.</summary>
        public required JobEntry Entry { get; set; }

        /// <summary>Ends when this definition and all earlier ones have finished their runs.</summary>
        public Task Work { get; set; } = Task.CompletedTask;

        public Task? Removal { get; set; }

        public bool IsRemoved => Removal is not null;
    }
}
