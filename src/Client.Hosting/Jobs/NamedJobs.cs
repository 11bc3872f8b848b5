using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>Runs the jobs of the entries with one name, ignoring case. Usually there is one, but each section can have that name.
/// The gate of the parent guards all members.</summary>
internal sealed class NamedJobs
{
    private static readonly TimeSpan _retryDelay = TimeSpan.FromMinutes(1);

    private readonly JobParent _parent;
    private readonly string _name;
    private readonly JobLookup _lookup;
    private readonly ChangeSignal _wake = new();
    private readonly SortedDictionary<int, FollowedEntry> _entries = [];
    private readonly Dictionary<string, JobRunner> _runners = [];
    private List<string> _dependencies = [];
    private bool _needsLookup;
    private bool _haveEntriesChanged;

    // The reports of the entries that have gone.
    private Task _withdrawals = Task.CompletedTask;

    internal NamedJobs(JobParent parent, string name)
    {
        _parent = parent;
        _name = name;
        _lookup = new JobLookup(parent, name);
        Completion = Task.Run(RunAsync);
    }

    /// <summary>Ends after the stop of the parent, or when no entry and no work is left.</summary>
    internal Task Completion { get; }

    internal IEnumerable<RunningDefinition> Running =>
        _runners.Values.Select(static runner => runner.Definition).OfType<RunningDefinition>();

    private Task Work => Task.WhenAll(_runners.Values.Select(static runner => runner.Completion).Append(_withdrawals));

    /// <summary>Takes the entry of a section; null if it was removed.</summary>
    internal void Set(int section, string sectionId, JobEntry? entry)
    {
        var followed = _entries.GetValueOrDefault(section);
        if (entry is null)
        {
            if (followed is not null)
                Remove(section, followed);
            return;
        }
        followed ??= _entries[section] = new FollowedEntry(_parent, _parent.Sections[section], sectionId);
        if (followed.IsGone || !entry.Matches(followed.Entry))
            Update(followed, entry);
    }

    internal void LookUpAgain()
    {
        _needsLookup = true;
        _wake.Notify(default);
    }

    private void Update(FollowedEntry followed, JobEntry entry)
    {
        followed.Set(entry);
        if (followed.IsPlaced)
            followed.Apply();
        else
            NoteChange();
        // The loop decides about its timer.
        _wake.Notify(default);
    }

    private void Remove(int section, FollowedEntry followed)
    {
        // Its job may exist, but is not found yet.
        followed.IsGone = true;
        if (followed.WasPlaced || !followed.NeedsJob)
        {
            _entries.Remove(section);
            _withdrawals = Task.WhenAll(_withdrawals, followed.Remove());
        }
        NoteChange();
    }

    private void NoteChange()
    {
        _haveEntriesChanged = true;
        List<string> names = [.. _entries.Values.SelectMany(static one => one.DependsOn)
            .Select(dependency => JobLookup.SiblingOf(_parent.Path, dependency)).OfType<string>()];
        _parent.SetDependencies(this, _dependencies, names);
        _dependencies = names;
        LookUpAgain();
    }

    private async Task RunAsync()
    {
        try
        {
            do
            {
                _wake.Reset();
                await LookUpAsync().ConfigureAwait(false);
            }
            while (await WaitAsync().ConfigureAwait(false));
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            // The application stops.
        }
        finally
        {
            _lookup.Release();
            await Stop().ConfigureAwait(false);
        }
    }

    private Task Stop()
    {
        lock (_parent.Gate)
        {
            foreach (var runner in _runners.Values)
                runner.Stop();
            return Task.WhenAll([Work, .. _entries.Values.Select(static followed => followed.WithdrawReport())]);
        }
    }

    private async Task LookUpAsync()
    {
        try
        {
            await Attempts.PersistAsync(_parent.Client, TryLookUpAsync, _parent.Ending).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is not (OperationCanceledException or ObjectDisposedException))
        {
            _parent.Log.JobCannotRun(_parent.Stored.PathOf(_name), exception);
            await _wake.Changed.WaitAsync(_retryDelay, _parent.Service.Time, _parent.Ending)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _wake.Notify(default);
        }
    }

    private async Task TryLookUpAsync()
    {
        List<FollowedEntry> entries;
        List<(JobClaim, IReadOnlyList<string>)> claims;
        bool mayReplace;
        lock (_parent.Gate)
        {
            if (!_needsLookup)
                return;
            _needsLookup = false;
            mayReplace = _haveEntriesChanged;
            entries = [.. _entries.Values.Where(static followed => followed.NeedsJob)];
            claims = entries.ConvertAll(static followed => (followed.Claim, followed.DependsOn));
        }
        List<Placement>? placements = null;
        try
        {
            placements = await _lookup.FindAsync(claims, mayReplace, _parent.Ending).ConfigureAwait(false);
        }
        finally
        {
            lock (_parent.Gate)
            {
                // If the entries have changed meanwhile, the placements are outdated.
                _needsLookup |= placements is null;
                if (!_needsLookup)
                    Place(entries, placements!);
            }
        }
    }

    private void Place(List<FollowedEntry> entries, List<Placement> placements)
    {
        _haveEntriesChanged = false;
        bool hasMoved = false;
        // An entry leaves its job before another one can get it.
        foreach (var (followed, placement) in entries.Zip(placements))
            hasMoved |= followed.Place(placement, placement.Name is { } name ? RunnerOf(name) : null);
        foreach (var (section, followed) in _entries.ToList())
        {
            if (followed.IsGone)
                Remove(section, followed);
            else
                followed.Apply();
        }
        if (hasMoved)
            _parent.NotifyDependents(_name);
    }

    private JobRunner RunnerOf(string name)
    {
        if (!_runners.ContainsKey(name))
            _runners[name] = new JobRunner(_parent, name);
        return _runners[name];
    }

    /// <returns>False if nothing is left to do.</returns>
    private async Task<bool> WaitAsync()
    {
        Task wake = Task.WhenAny(_wake.Changed, _lookup.Outdated);
        bool needsTimer;
        lock (_parent.Gate)
        {
            if (_entries.Count == 0)
            {
                var work = Work;
                if (work.IsCompleted)
                {
                    _parent.Forget(_name);
                    return false;
                }
                wake = Task.WhenAny(wake, work);
            }
            needsTimer = _entries.Values.Any(static followed => followed.MayBecomeValid);
        }
        await wake.WaitAsync(needsTimer ? _retryDelay : Timeout.InfiniteTimeSpan, _parent.Service.Time, _parent.Ending)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _parent.Ending.ThrowIfCancellationRequested();
        await FollowSectionsAsync().ConfigureAwait(false);
        lock (_parent.Gate)
        {
            foreach (var followed in _entries.Values.Where(static one => one.MayBecomeValid).ToList())
                Update(followed, followed.Entry!);
        }
        return true;
    }

    private async Task FollowSectionsAsync()
    {
        if (!_lookup.Outdated.IsCompleted)
            return;
        lock (_parent.Gate)
        {
            if (_needsLookup)
                return;
        }
        await Task.Delay(EntryReport.RecreationDelay, _parent.Client.TimeProvider, _parent.Ending).ConfigureAwait(false);
        lock (_parent.Gate)
            _needsLookup = true;
    }
}
