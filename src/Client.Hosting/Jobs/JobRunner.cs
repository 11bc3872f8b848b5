using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>A job as an instance runs it.</summary>
internal sealed record RunningDefinition(JobSection Section, DistributedJob Recipe, CancellationTokenSource Replaced)
{
    /// <summary>The last valid entry. Its parameters can change while the recipe continues.</summary>
    public required JobEntry Entry { get; set; }
}

/// <summary>Runs one path with the latest definition, and records its removal. The gate of the parent guards all members.</summary>
internal sealed class JobRunner(JobParent parent, string name)
{
    private static readonly TimeSpan _restartDelay = TimeSpan.FromMinutes(1);

    private readonly string _path = parent.Stored.PathOf(name);
    private readonly List<Task> _runs = [];
    private Task _removal = Task.CompletedTask;
    private CancellationTokenSource? _undone;

    internal string Name => name;

    /// <summary>Null if the job does not run.</summary>
    internal RunningDefinition? Definition { get; private set; }

    /// <summary>Ends when all definitions so far have finished their work, and the removal is recorded.</summary>
    internal Task Completion => Task.WhenAll([.. _runs, _removal]);

    /// <exception cref="ArgumentException">The options contradict each other, or the schedule needs a dialect. The earlier
    /// definition continues.</exception>
    internal void Run(JobSection section, JobEntry entry, RecurringJobRegistration job, JobState? stored)
    {
        if (Definition is { } earlier && earlier.Entry.HasDefinitionOf(entry)
            && earlier.Recipe.Options.DependsOn.SequenceEqual(job.Options.DependsOn))
        {
            earlier.Entry = entry;
            return;
        }
        var replaced = new CancellationTokenSource();
        var recipe = parent.Service.Create(_path, job, replaced.Token, entry.Version);
        if (recipe.FindScheduleError(stored) is { } error)
            throw new ArgumentException(error);
        Stop();
        var definition = new RunningDefinition(section, recipe, replaced) { Entry = entry };
        recipe.BeforeClaim = token => DeletedEntryCheck.WaitAsync(definition, token);
        Definition = definition;
        // A removal that is recorded after the entry has returned would drop the ticks that are due by then.
        _ = _undone?.CancelAsync();
        _runs.RemoveAll(static run => run.IsCompletedSuccessfully);
        _runs.Add(RunAsync(Definition, _removal));
    }

    /// <summary>Starts no further work.</summary>
    internal void Stop()
    {
        // The callbacks continue the recipe, which must not happen under the gate.
        _ = Definition?.Replaced.CancelAsync();
        Definition = null;
    }

    /// <param name="isFinal">Whether the entry was certainly deleted. Otherwise a provider may only have failed.</param>
    internal void Remove(bool isFinal)
    {
        var returnable = Definition is { } last && !isFinal ? new ReturnableEntry(last.Recipe, last.Entry.Version) : null;
        Stop();
        if (_undone is { IsCancellationRequested: false } && !_removal.IsCompleted)
            return;
        _undone = new CancellationTokenSource();
        _removal = RemoveAsync(returnable, _removal, Task.WhenAll(_runs), _undone.Token);
    }

    // The znodes keep the runs of an earlier definition apart. Only its removal must not come after this start.
    private async Task RunAsync(RunningDefinition job, Task earlierRemoval)
    {
        await earlierRemoval.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(parent.Ending, job.Replaced.Token);
        while (!any.IsCancellationRequested)
        {
            try
            {
                await parent.Service.RunJobAsync(job.Recipe, job.Section.Type, WorkAsync, parent.Stopping, parent.Cancelled)
                    .ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
            catch (Exception exception)
            {
                parent.Log.JobCannotRun(_path, exception);
                await Task.Delay(_restartDelay, job.Recipe.Time, any.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        Task WorkAsync(JobTick tick, CancellationToken token) =>
            parent.Service.WorkAsync(job.Section.Type, new ConfiguredJob(name, job.Entry.ToSettings()), tick, token);
    }

    private async Task RemoveAsync(ReturnableEntry? returnable, Task earlierRemoval, Task work, CancellationToken undone)
    {
        await earlierRemoval.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(parent.Ending, undone);
        bool isRecorded = false;
        try
        {
            await RecordAsync().ConfigureAwait(false);
            isRecorded = true;
            // A claim that was on its way can have restored the schedule.
            await work.WaitAsync(any.Token).ConfigureAwait(false);
            await RecordAsync().ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (isRecorded || undone.IsCancellationRequested)
        {
            // The application stops, or the entry has returned.
        }
        catch (Exception exception) when (
            exception is CoordinationException or InvalidDataException or OperationCanceledException or ObjectDisposedException)
        {
            parent.Log.JobNotRemoved(_path, exception.Message);
        }

        Task RecordAsync() =>
            Attempts.RunAsync(parent.Client, () => JobRemoval.RecordAsync(parent.Client, _path, returnable, any.Token), any.Token);
    }
}
