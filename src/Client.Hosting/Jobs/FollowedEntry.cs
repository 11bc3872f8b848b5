using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>The entry of one section through its changes. It gives its job the last valid settings, and reports its problems. The
/// gate of the parent guards all members.</summary>
internal sealed class FollowedEntry(JobParent parent, JobSection section, string sectionId)
{
    private const int MaxEscapedLength = 200;

    private static readonly TimeSpan _timeToWriteCron = TimeSpan.FromSeconds(30);

    private readonly EntryReport _report = new(parent.Client, parent.Log, parent.Ending);
    private RecurringJobRegistration? _parsed;
    private Exception? _parseError;
    private bool _hasValidName;
    private Placement? _placement;
    private JobRunner? _runner;
    private EntryProblem? _logged;
    private ITimer? _delayedError;

    /// <summary>The present values; null before the first call of <see cref="Set"/>.</summary>
    internal JobEntry? Entry { get; private set; }

    /// <summary>Whether it was removed before its job was found.</summary>
    internal bool IsGone { get; set; }

    /// <summary>Whether <see cref="Apply"/> needs no further look at the stored jobs.</summary>
    internal bool IsPlaced { get; private set; }

    internal bool WasPlaced => _placement is not null;

    internal bool NeedsJob => _hasValidName;

    internal bool MayBecomeValid => _parseError?.InnerException is AmbiguousTimeException;

    internal IReadOnlyList<string> DependsOn => _parsed?.Options.DependsOn ?? [];

    internal JobClaim Claim => new(
        sectionId, Entry!.Name, IsGone ? null : _parsed?.Schedule.ToString(), _runner?.Definition is null ? null : _runner.Name);

    internal void Set(JobEntry entry)
    {
        var earlier = (Entry?.Name, IsValid: _parsed is not null, DependsOn);
        Entry = entry;
        IsGone = false;
        _parsed = null;
        _parseError = null;
        // A due tick must not start while the job is looked up.
        if (entry.IsDisabled)
            _runner?.Stop();
        try
        {
            CheckName(entry.Name);
            _hasValidName = true;
            _parsed = entry.IsDisabled ? null : entry.Parse(section.Type, section.Defaults, parent.Service.Time.GetUtcNow());
        }
        catch (Exception exception) when (exception is FormatException or ArgumentException)
        {
            _parseError = exception;
            // The log must not wait for the servers.
            Log(ProblemOf(exception.Message));
        }
        bool needsStoredSchedule = _parsed?.Schedule.NeedsDialect == true;
        IsPlaced &= !needsStoredSchedule && earlier.Name == entry.Name && earlier.IsValid == (_parsed is not null)
            && earlier.DependsOn.SequenceEqual(DependsOn);
    }

    /// <returns>Whether it has got another job.</returns>
    internal bool Place(Placement placement, JobRunner? runner)
    {
        _placement = placement;
        IsPlaced = true;
        if (runner == _runner)
            return false;
        _runner?.Stop();
        _runner = runner;
        return true;
    }

    /// <summary>Runs the job with the present values if they are valid, and reports what is wrong with them.</summary>
    internal void Apply()
    {
        if (Entry!.IsDisabled)
            _runner?.Remove(isFinal: true);
        // A disabled entry does not stop another job that has its name.
        bool disablesNothing = Entry.IsDisabled && _placement is { Name: null };
        string? error = _parsed is not null ? TryRun() : _parseError?.Message ?? (disablesNothing ? PathIsTaken : null);
        var problem = ProblemOf(error);
        Log(problem);
        string name = _runner?.Name ?? (_hasValidName ? Entry!.Name : Escape(Entry!.Name));
        // The job itself logs the warning of its schedule.
        if (_parsed?.Schedule.Warning is { } warning && warning != error)
            problem = EntryProblem.Of(section.PathOf(Entry!), problem?.Error, [warning, .. problem?.Warnings ?? []]);
        _report.Set(parent.Stored.PathOf(name), problem);
    }

    /// <summary>Records the removal of its job. Earlier instances may have run an entry that was never valid in this one.</summary>
    /// <returns>The end of its report.</returns>
    internal Task Remove()
    {
        _runner?.Remove(isFinal: Entry!.IsFromZnodes);
        return WithdrawReport();
    }

    internal Task WithdrawReport()
    {
        _delayedError?.Dispose();
        return _report.WithdrawAsync();
    }

    private string PathIsTaken => $"another job has the path {parent.Stored.PathOf(Entry!.Name)}; rename the entry";

    // The report of a name that is no name of a znode still needs a path.
    private static string Escape(string name)
    {
        string escaped = Uri.EscapeDataString(name).Replace(".", "%2E", StringComparison.Ordinal);
        return escaped is "" ? "%" : escaped[..Math.Min(escaped.Length, MaxEscapedLength)];
    }

    private void CheckName(string name)
    {
        if (name.Contains('/', StringComparison.Ordinal))
            throw new FormatException("its name must not contain a slash");
        SchedulingRules.CheckPath(RecurringJobServiceCollectionExtensions.PathOf(section.Parent, name));
    }

    /// <returns>Why the job cannot have the present values; null if it has them.</returns>
    private string? TryRun()
    {
        if (_runner is null)
            return PathIsTaken;
        if (_placement!.Error is { } error)
            return error;
        try
        {
            var job = _parsed! with { Options = _parsed.Options with { DependsOn = _placement.DependsOn } };
            _runner.Run(section, Entry!, job, _placement.State);
            return null;
        }
        catch (ArgumentException exception)
        {
            return EntryValues.Describe(exception);
        }
    }

    private EntryProblem? ProblemOf(string? error)
    {
        // Such an entry has a warning. It is an error only if it leaves a job running with earlier settings.
        bool definesNoJob = _hasValidName && Entry!.IsOnlyDocument && _runner?.Definition is null;
        return EntryProblem.Of(section.PathOf(Entry!), definesNoJob ? null : error, Entry!.Warnings);
    }

    private void Log(EntryProblem? problem)
    {
        if (problem?.Error != _logged?.Error)
        {
            _delayedError?.Dispose();
            if (problem?.Error is { } error)
                LogError(problem.Entry, error);
        }
        foreach (string warning in problem?.Warnings.Except(_logged?.Warnings ?? []) ?? [])
            parent.Log.JobEntryIsDoubtful(problem!.Entry, warning);
        _logged = problem;
    }

    // The author of a new entry writes its schedule last, so that the job does not start without its parameters.
    private void LogError(string entry, string error)
    {
        if (error != JobEntry.CronIsMissing || !Entry!.IsFromZnodes || _runner?.Definition is not null)
        {
            parent.Log.JobEntryIsInvalid(entry, error);
            return;
        }
        _delayedError = parent.Service.Time.CreateTimer(
            _ => parent.Log.JobEntryIsInvalid(entry, error), null, _timeToWriteCron, Timeout.InfiniteTimeSpan);
    }
}
