using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;

namespace Coordination.Client.Hosting;

/// <summary>Passes the changes of the sections with one parent on to their jobs, while all these sections are complete. Their
/// entries compete for the same paths, so one that is missing would give its job to another section.</summary>
internal sealed class JobSectionLoop(JobParent parent, IConfiguration? application)
{
    // An application whose live configuration connects at its start always waits for a moment.
    private static readonly TimeSpan _unreportedWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(1);
    // A file with a syntax error causes no reload, and its author needs the warning.
    private static readonly TimeSpan _fileCheckPeriod = TimeSpan.FromSeconds(2);

    private readonly List<SectionReader> _readers =
        [.. parent.Sections.Select(section => new SectionReader(section.Entries, application, parent.Log))];

    private long? _waitsSince;
    private string? _reportedWait;

    private TimeProvider Time => parent.Client.TimeProvider;

    internal async Task RunAsync()
    {
        var signal = new ChangeSignal();
        var subscriptions = parent.Sections
            .Select(section => ChangeToken.OnChange(section.Entries.GetReloadToken, () => signal.Notify(default))).ToList();
        try
        {
            while (true)
            {
                signal.Reset();
                Update();
                await WaitAsync(signal).ConfigureAwait(false);
            }
        }
        finally
        {
            subscriptions.ForEach(static subscription => subscription.Dispose());
            await parent.StopAsync().ConfigureAwait(false);
        }
    }

    private async Task WaitAsync(ChangeSignal signal)
    {
        bool mustReport = _waitsSince is not null && _reportedWait is null;
        bool needsTimer = mustReport || _readers.Exists(static reader => reader.IsUnsettled);
        var timeout = needsTimer ? _retryDelay
            : _readers.Exists(static reader => reader.FollowsFile) ? _fileCheckPeriod
            : Timeout.InfiniteTimeSpan;
        do
        {
            await signal.Changed.WaitAsync(timeout, Time, parent.Ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            parent.Ending.ThrowIfCancellationRequested();
        }
        while (!needsTimer && !signal.Changed.IsCompleted && !_readers.Exists(static reader => reader.HasFileChanged));
    }

    private void Update()
    {
        string? awaited = _readers.ConvertAll(static reader => reader.Refresh()).Find(static missing => missing is not null);
        ReportWait(awaited);
        if (awaited is null)
            parent.Apply([.. _readers.Select(static reader => reader.TakeChanges())]);
    }

    private void ReportWait(string? awaited)
    {
        _waitsSince = awaited is null ? null : _waitsSince ?? Time.GetTimestamp();
        if (awaited == _reportedWait || (_waitsSince is { } since && Time.GetElapsedTime(since) < _unreportedWait))
            return;
        string sections = string.Join(", ", parent.Sections.Select(static section => section.Description));
        if (awaited is null)
            parent.Log.JobsContinue(sections);
        else
            parent.Log.JobsWait(sections, awaited);
        _reportedWait = awaited;
    }
}
