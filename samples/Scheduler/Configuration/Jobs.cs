using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Coordination.Scheduler.Configuration;

/// <summary>The jobs as they are configured now; as they were last, where somebody has configured nonsense.</summary>
internal sealed partial class Jobs(IOptionsMonitor<JobCatalogue> monitor, IConfiguration configuration, ILogger<Jobs> logger)
{
    private readonly Lock _gate = new();
    private JobCatalogue? _bound;
    private JobCatalogue _lastGood = [];

    /// <summary>All jobs.</summary>
    public JobCatalogue All
    {
        get
        {
            lock (_gate)
            {
                var bound = monitor.CurrentValue;
                if (bound != _bound)
                    (_bound, _lastGood) = (bound, WithLastGood(bound));
                return _lastGood;
            }
        }
    }

    /// <summary>A job; one that does nothing where there is none of that name any more.</summary>
    public JobOptions Get(string name) => All.TryGetValue(name, out var job) ? job : new JobOptions();

    // The binder of a dictionary silently leaves out an entry with an invalid value. Its job would then get the default values.
    private JobCatalogue WithLastGood(JobCatalogue bound)
    {
        var jobs = new JobCatalogue();
        foreach (var section in configuration.GetSection(JobCatalogue.Section).GetChildren())
        {
            if (!bound.ContainsKey(section.Key))
                LogNonsense(logger, section.Key);
            if ((bound.GetValueOrDefault(section.Key) ?? _lastGood.GetValueOrDefault(section.Key)) is { } job)
                jobs[section.Key] = job;
        }
        return jobs;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{job} stays as it was, because one of its settings is invalid")]
    private static partial void LogNonsense(ILogger logger, string job);
}
