using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>Delays the claim of a job whose entry is deleted, until the configuration has noticed that and stops the job. After an
/// outage, a due tick would otherwise start before the configuration has reloaded.</summary>
internal static class DeletedEntryCheck
{
    private const int MaxSpelledColons = 6;

    // The settings can be on other servers than the job, which continues with its last settings while they are down.
    private static readonly TimeSpan _maxWait = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan _period = TimeSpan.FromMilliseconds(200);

    internal static async Task WaitAsync(RunningDefinition job, CancellationToken cancellationToken)
    {
        if (!job.Entry.IsFromZnodes)
            return;
        var time = job.Recipe.Client.TimeProvider;
        using var limit = new CancellationTokenSource(_maxWait, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        try
        {
            while (await MayBeDeletedAsync(job.Section.Entries, job.Entry.Name, either.Token).ConfigureAwait(false))
                await Task.Delay(_period, time, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The configuration reports its own problems.
        }
    }

    private static async Task<bool> MayBeDeletedAsync(IConfiguration section, string name, CancellationToken cancellationToken)
    {
        var parts = LiveSection.Of(section);
        bool hasSchedule = false;
        foreach (var (provider, prefix) in parts)
        {
            if (!provider.Snapshot.Values.TryGetKey(prefix + ConfigurationPath.Combine(name, JobEntry.Cron), out string key))
                continue;
            if (!await ExistsAsync(provider, key, cancellationToken).ConfigureAwait(false))
                return true;
            hasSchedule = true;
        }
        // An entry without a schedule, or with an unreadable one, keeps its last valid settings.
        return !hasSchedule && parts.Count > 0 && parts.TrueForAll(static part => part.Provider.Snapshot.Unreadable is [])
            && !section.GetSection(name).Exists();
    }

    private static async Task<bool> ExistsAsync(
        CoordinationConfigurationProvider provider, string key, CancellationToken cancellationToken)
    {
        if (provider.Connection.Client is not { } client)
            return true;
        try
        {
            foreach (string path in PathsOf(provider.Path.TrimEnd('/') + '/', key.Split(ConfigurationPath.KeyDelimiter)))
            {
                if (await client.ExistsAsync(path, cancellationToken).ConfigureAwait(false) is not null)
                    return true;
            }
            return false;
        }
        catch (CoordinationException exception)
        {
            return !Retry.IsTransient(exception);
        }
    }

    // A colon of a key is usually a slash of its path, but the name of a znode can also contain one.
    private static IEnumerable<string> PathsOf(string start, string[] names) => names switch
    {
        [var last] => [start + last],
        { Length: > MaxSpelledColons + 1 } => PathsOf($"{start}{names[0]}/", names[1..]),
        _ => "/:".SelectMany(separator => PathsOf($"{start}{names[0]}{separator}", names[1..])),
    };
}
