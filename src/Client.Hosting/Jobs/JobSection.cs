using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>A call of <c>AddRecurringJobs</c>.</summary>
/// <param name="Type">The class of the work.</param>
/// <param name="Entries">The section of the configuration.</param>
/// <param name="Parent">The parent of the jobs' znodes.</param>
/// <param name="Defaults">The options that an entry does not set.</param>
internal sealed record JobSection(Type Type, IConfiguration Entries, string Parent, DistributedJobOptions Defaults)
{
    /// <summary>The path of the section; empty for a root.</summary>
    internal string Path => (Entries as IConfigurationSection)?.Path ?? "";

    internal string Description => Path is "" ? "the configuration" : Path;

    internal string PathOf(JobEntry entry) => Path is "" ? entry.Name : ConfigurationPath.Combine(Path, entry.Name);
}
